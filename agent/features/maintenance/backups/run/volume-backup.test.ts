import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { Fault } from '#core/errors/fault.ts';
import { BackupFolder } from '../format/backup-folder.ts';
import { chooseGeneration } from '../format/choose-generation.ts';
import { VolumeBackup } from './volume-backup.ts';
import { VolumeRestore } from '../restore/volume-restore.ts';
import { errors } from '../storage/errors.ts';
import { LocalStorage } from '../storage/local-storage.ts';

let folder, contents, removed, ofSnapshots;
beforeEach(() => {
  folder = new BackupFolder(
    new LocalStorage(mkdtempSync(join(tmpdir(), 'volume-backup-'))),
    new StoreKey(randomBytes(32)),
  );
  contents = { data: 'one', files: 'two' };
  removed = [];
  ofSnapshots = {};
});
afterEach(() => rmSync(folder.path, { recursive: true }));

/** An agent without restic, which sends archives. A volume whose content is null fails while it is read. */
const client = {
  call: async (method) =>
    method === 'volumes.checkpoint'
      ? JSON.stringify(contents)
      : {
          volumes: Object.keys(contents).map((name) => ({ service: 'db', name, kind: 'replicated' })),
          removed,
          ...ofSnapshots,
        },
  async *stream(method, { volume }) {
    if (method === 'backups.restic') throw new Fault(errors.resticUnavailable, 'no node has restic');
    yield Buffer.from(contents[volume.slice('db/'.length)]);
  },
};
const quiet = { signal: new AbortController().signal, output: { note: () => undefined } };
const run = (options = {}) => new VolumeBackup(client, quiet, folder).run({ policy: { keep: 2 }, time: 0, ...options });
const files = () => readdirSync(join(folder.volumes().path, 'data'));

async function newest() {
  const { generation } = await chooseGeneration(folder.volumes(), undefined);
  return (
    await Promise.all(generation.entries.map((entry) => Array.fromAsync(folder.volumes().data.read(entry))))
  ).join(' ');
}

test("a service's volumes stay together as they were if one cannot be read, and pruning leaves only listed chunks", async () => {
  await run();
  contents = { data: 'three', files: null };
  expect((await run()).failed).toMatchObject([{ name: 'db' }]);
  expect([await newest(), files().length]).toEqual(['one two', 2]);
  for (const data of ['four', 'five', 'five']) {
    contents = { data, files: 'two' };
    expect((await run()).failed).toEqual([]);
  }
  expect([await newest(), await folder.volumes().numbers(), files().length]).toEqual(['five two', [2, 3], 3]);
});

test('damaged chunks are copied again although the volume is unchanged, and those that cannot be are counted', async () => {
  await run();
  const [first, second] = files().map((name) => join(folder.volumes().path, 'data', name));
  writeFileSync(first, Buffer.alloc(31));
  truncateSync(second);
  expect(await run()).toMatchObject({ copiedBytes: 6, lostChunks: 0 });
  expect(await newest()).toBe('one two');
  rmSync(first);
  contents = { data: 'three', files: 'four' };
  expect(await run()).toMatchObject({ lostChunks: 1 });
});

test('changes that were set aside stay in the backup of a restored mesh, until the owner deletes them', async () => {
  const kept = { service: 'db', snapshot: '1-2-3-unreplicated' };
  const namesAfter = async (inventory) => {
    ofSnapshots = inventory;
    const { entries, names, failed } = await run();
    expect([names, failed]).toEqual([['db/data', 'db/files'], []]);
    return entries.map(({ name }) => name);
  };
  const name = '_set-aside/db/1-2-3-unreplicated/data';
  expect(await namesAfter({ setAside: [{ ...kept, volumes: ['data'] }] })).toContain(name);
  expect(await namesAfter({})).toContain(name);
  expect(await namesAfter({ removedSnapshots: [kept] })).not.toContain(name);
});

test('a volume leaves the backup only with a record of its removal, or by choice', async () => {
  await run();
  contents = {};
  expect(await run()).toMatchObject({
    names: ['db/data', 'db/files'],
    failed: [{ name: 'db/data' }, { name: 'db/files' }],
  });
  removed = [{ service: 'db', name: 'data' }];
  expect(await run()).toMatchObject({ names: ['db/files'] });
  expect(await run({ allowsShrink: true })).toMatchObject({ names: [], failed: [] });
});

test('a restore fails for a volume whose holder has left, and leaves the other one as it is', async () => {
  await run();
  const volumes = ['data', 'files'].map((name) => ({ service: 'db', name, isOrphaned: name === 'data' }));
  const context = { signal: new AbortController().signal, output: { note: vi.fn() } };
  const failed = [];
  const restore = new VolumeRestore({ call: async () => ({ volumes }) }, context, folder, failed);
  await restore.choose(undefined, undefined);
  await restore.restoreAbsent();
  expect(failed).toEqual([{ name: 'volume db/data', error: expect.stringContaining('backup restore db') }]);
  expect(context.output.note.mock.calls).toEqual([[expect.stringContaining('db/files exists')]]);
});

test.each([
  [1, 'one+ two+', []],
  [Infinity, 'one++++ two+++++', ['db']],
])('with %d writes between its volumes, a backup holds "%s"', async (writes, held, expected) => {
  await run();
  const volumes = Object.entries({ data: 'replicated', files: 'local' }).map(([name, kind]) => ({
    service: 'db',
    name,
    kind,
  }));
  const busy = {
    call: async (method) =>
      ({ 'volumes.inventory': { volumes, removed }, 'backups.watch': { fingerprint: contents.files, changed: [] } })[
        method
      ] ?? contents.files,
    async *stream(method, input) {
      yield* client.stream(method, input);
      if (writes > 0) contents = { data: `${contents.data}+`, files: `${contents.files}+` };
      writes -= 1;
    },
  };
  const { failed, torn } = await new VolumeBackup(busy, quiet, folder).run({
    policy: { keep: 2 },
    time: 0,
  });
  expect([await newest(), failed, torn.map(({ set }) => set)]).toEqual([held, [], expected]);
});

/** A restore through an agent that has these volumes. */
async function restoreOver(volumes) {
  await run();
  const imported = [];
  const call = async (method, { volume }, { body }) => {
    if (body !== undefined) imported.push(`${volume} ${await Array.fromAsync(body)}`);
    return { volumes, undo: null };
  };
  const context = { signal: new AbortController().signal, output: { note: vi.fn(), line: vi.fn() } };
  const restore = new VolumeRestore({ call }, context, folder, []);
  await restore.choose(undefined, undefined);
  return { imported, restore };
}

test('a restore adds no volume to those of another time', async () => {
  const { restore, imported } = await restoreOver([{ service: 'db', name: 'data' }]);
  expect(() => restore.planService('db', ['data', 'files'], 'db')).toThrow('another time');
  await restore.restoreAbsent();
  expect(imported).toEqual([]);
});
