import { mkdtempSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Entry } from '#mesh/queue/job.ts';
import { storageIn } from '#test/kit/state.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import { type KeptTask, QueueFile } from './queue-file.ts';

let folder: string;
let path: string;
let said: string[];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'queue-'));
  path = join(folder, 'tasks.queue');
  said = [];
});
afterEach(() => {
  rmSync(folder, { recursive: true });
});

const open = (): QueueFile => new QueueFile(path, storageIn(folder), (_level, text) => said.push(text));

function kept(at: number, change: Partial<Entry> = {}, words = 'x'): KeptTask {
  const id = at.toString(16).padStart(16, '0');
  const job = { id, owner: 'ann', priority: 'normal', wish: '{}', repeatable: false, bytes: 10 } as const;
  const entry: Entry = {
    job,
    number: at,
    turn: at,
    attempt: 1,
    phase: 'waiting',
    node: null,
    dismissals: [],
    ...change,
  };
  const order = {
    id,
    command: [words],
    environment: { A: 'b' },
    timeoutMs: 1_000,
    memoryBytes: null,
    input: false,
    attempt: 1,
  };
  return { entry, order, wish: { needs: '', prefers: '', on: null } };
}

it('gives back what was kept last, without what was dropped; a torn end costs one change (K-19)', async () => {
  const file = open();
  file.write([kept(1), kept(2)], []);
  await file.confirmed();
  file.write([kept(2, { phase: 'running', node: 'rn1cellar' })], []);
  file.write([kept(3)], [kept(1).order.id]);
  await file.confirmed();
  expect(open().read()).toEqual([kept(2, { phase: 'running', node: 'rn1cellar' }), kept(3)]);
  file.write([kept(4)], []);
  await file.confirmed();
  writeFileSync(path, readFileSync(path).subarray(0, -3));
  expect(
    open()
      .read()
      .map(({ entry }) => entry.number),
  ).toEqual([2, 3]);
  expect(said).toEqual([]);
});

it('does not grow with what counts no more', async () => {
  const file = open();
  for (let at = 0; at < 150; at += 1) {
    file.write([kept(at, {}, 'x'.repeat(48_000))], at === 0 ? [] : [kept(at - 1).order.id]);
    await file.confirmed();
  }
  expect(statSync(path).size).toBeLessThan(LIMITS.queueWasteBytesMax + 200_000);
  expect(open().read()).toHaveLength(1);
  file.write([], [kept(149).order.id]);
  file.close();
  expect(statSync(path).size).toBe(0);
});

it('goes on in memory where there is no disk, and says so once', async () => {
  mkdirSync(path);
  const file = open();
  file.write([kept(1)], []);
  await file.confirmed();
  file.write([kept(2)], []);
  file.close();
  expect(said).toEqual([
    expect.stringContaining('kept in memory only'),
    expect.stringContaining('before the next start, or its tasks will run twice'),
  ]);
  expect(file.has(kept(1).order.id)).toBe(false);
});
