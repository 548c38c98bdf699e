import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import * as z from 'zod';
import { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { stub } from '#test/kit/stub.ts';
import { BackupFolder } from '../format/backup-folder.ts';
import { ChunkSeries } from '../format/chunk-series.ts';
import { MANIFEST } from '../state/manifest.ts';
import { LocalStorage } from '../storage/local-storage.ts';
import { restore } from './restore-worker.ts';

const key = '00'.repeat(32);
const context = { output: stub(), signal: new AbortController().signal };

function emptyFolder() {
  const path = mkdtempSync(join(tmpdir(), 'restore-worker-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  return path;
}

/** Returns the path of a backup of the app `wiki`. */
async function backupOfApp() {
  const folder = new BackupFolder(new LocalStorage(emptyFolder()), new StoreKey(Buffer.from(key, 'hex')));
  await folder.prepare();
  await folder.writeGeneration({ number: 1, time: 1, keep: 1, isFinished: true, entries: [], fallbacks: [] });
  const series = await ChunkSeries.open(stub(), context, folder.mesh(), { policy: { keep: 1 }, time: 1, isDue: true });
  const manifest = { parts: [], nodes: [], omitted: [], items: [{ kind: 'service', name: 'wiki', value: {} }] };
  const entries = await series.copy(MANIFEST, '', [Buffer.from(JSON.stringify(manifest))]);
  await series.finish(entries, { hasFailures: false });
  return folder.path;
}

/** Runs the worker for the app `wiki`, whose approval request goes through `phases`. Returns the worker's events. */
async function restoreFrom(from, attempt, phases = []) {
  const views = phases.map((phase) => ({
    phase,
    outcomes: [],
    decisions: [{ name: 'kim', approves: false, why: '' }],
  }));
  const answers = {
    'backups.key': () => key,
    status: () => ({ nodes: [], self: { name: 'attic' } }),
    'services.list': () => [{ spec: { replicas: 0 }, replicas: [] }],
    request: () => views.shift() ?? { phase: 'done' },
  };
  const client = stub({ call: async (method) => answers[method]?.(), stream: () => [] });
  const plan = async (_item, { approve }) => ({ apply: () => approve({ request: 'abcd' }) });
  const features = [{ backup: async () => ({ kinds: [{ kind: 'service', schema: z.object({}), plan }] }) }];
  const events = [];
  using _sleep = vi.spyOn(systemClock, 'sleep').mockResolvedValue();
  const task = { request: { from, app: 'wiki' }, key, attempt };
  await restore(task, features, { ...context, client }, (event) => events.push(event));
  return events;
}

const confirmed = { stateTime: 1, applied: [], grants: { 'service wiki': [] }, summary: { failed: [] } };

test('a backup that is gone after its restore was confirmed is a fault of the target, so the restore can be resumed', async () => {
  await expect(restoreFrom(emptyFolder(), undefined)).rejects.toThrow('holds no backup');
  await expect(restoreFrom(emptyFolder(), confirmed)).rejects.toMatchObject({
    code: 'RN-BACKUP-007',
    message: expect.stringContaining('the backup is no longer in'),
  });
});

test('an item is restored once its request is approved', async () => {
  const events = await restoreFrom(await backupOfApp(), confirmed, ['open', 'certified', 'done']);
  expect(events).toContainEqual({ kind: 'applied', item: 'service wiki' });
});

test.each([
  ['vetoed', 'denied by kim: nothing ran'],
  ['expired', "it needs an admin's signature, which --resume gives"],
])('an item fails if its request is %s', async (phase, error) => {
  const events = await restoreFrom(await backupOfApp(), confirmed, ['open', phase]);
  expect(events).toContainEqual({ kind: 'report', part: { failed: [{ name: 'service wiki', error }] } });
  expect(events.filter(({ kind }) => kind === 'applied')).toEqual([]);
});
