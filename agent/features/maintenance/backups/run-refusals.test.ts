import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { stub } from '#test/kit/stub.ts';
import { readDisk } from './target/backup-disk.ts';
import { BackupFolder } from './format/backup-folder.ts';
import { scheduledRunSteps, singleRunSteps } from './operations/backup-steps.ts';
import { browseHere } from './browse/browse-service.ts';
import { listFiles } from './browse/browse.ts';
import { ChunkSeries, verifyContent } from './format/chunk-series.ts';
import { excludesOf, includeOf } from './cli/content-options.ts';
import { whyUnmounted } from './target/disk.ts';
import { Inventory } from './format/inventory.ts';
import { BACKUP_LIMITS as LIMITS } from './model/limits.ts';
import { Registry } from './records/registry.ts';
import { runJob } from './restic-jobs.ts';
import { childOf } from './restic/archive.ts';
import { attributesOf } from './objects/s3-state.ts';
import { Scheduler } from './operations/scheduler.ts';
import { setUp } from './records/set-up.ts';
import { hostPathHere, readBlobHere } from './state/exporter.ts';
import { selectRemotes } from './storage/credentials.ts';
import { LocalStorage } from './storage/local-storage.ts';
import { targetFields, targetOf } from './page/target-form.ts';
import { holdLock } from './target/target-lock.ts';

const root = mkdtempSync(join(tmpdir(), 'robonet-backups-'));
afterAll(() => rmSync(root, { recursive: true }));

const { signal } = new AbortController();
const context = { output: stub(), signal };
const newFolder = () =>
  new BackupFolder(new LocalStorage(mkdtempSync(join(root, 'backup-'))), new StoreKey(Buffer.alloc(32)));

describe('a folder', () => {
  test('of a newer version is not used', async () => {
    const folder = newFolder();
    writeFileSync(join(folder.path, 'backup.json'), '{"format":999,"key":""}');
    await expect(folder.identify()).rejects.toThrow('written by a newer version');
  });

  test('whose generation cannot be read is not taken for damaged', async () => {
    const folder = newFolder();
    vi.spyOn(folder.storage, 'get').mockRejectedValue(new Error('the cable is loose'));
    await expect(folder.readGeneration(2)).rejects.toThrow('the cable is loose');
  });

  test('whose disk was unmounted is not taken for empty', async () => {
    const folder = newFolder();
    await folder.prepare();
    await folder.identify();
    rmSync(folder.path, { recursive: true });
    await expect(folder.numbers()).rejects.toThrow(folder.path);
  });

  test('is not written through a link', async () => {
    const { storage, path } = newFolder();
    symlinkSync(root, join(path, 'data'));
    await expect(storage.prepare('data')).rejects.toThrow('is a link');
  });

  test('loses only its own partial files before a run', async () => {
    const { storage, path } = newFolder();
    mkdirSync(join(path, 'data'));
    const files = ['1.a.part', '1.a', 'notes.part'].map((name) => join(path, 'data', name));
    for (const file of files) writeFileSync(file, '');
    await storage.prepare('data');
    expect(files.map(existsSync)).toEqual([false, true, true]);
  });

  test.each([
    [{ mountPoint: '/srv/usb' }, 'the disk that held this backup is not mounted at /srv/usb'],
    [{ fstab: '/dev/sda1 /srv/usb ext4 defaults 0 2' }, '/etc/fstab lists a disk at /srv/usb, and it is not mounted'],
    [{}, undefined],
  ])('under the mount point of an absent disk is noticed: %j', (known, why) => {
    expect(whyUnmounted({ path: '/srv/usb/backup', mountPoint: '/' }, { fstab: '', ...known })).toBe(why);
  });

  test.each([
    ['etc', '', 'backup.json'],
    ['/backup', '../', 'backup.json'],
    ['/backup', '', 'shadow'],
  ])('on a node offers only the files of a backup: %s %s %s', async (path, folder, name) => {
    const platform = { machine: { use: () => ({ list: async () => [] }) } };
    await expect(Array.fromAsync(readDisk(platform, { path, folder, name }))).rejects.toThrow('not a file of a backup');
  });
});

describe('a series of generations', () => {
  async function run(folder, texts, { keep = 1, verifiesAll = false } = {}) {
    const options = { policy: { keep }, time: Date.now(), isDue: true, allowsShrink: true, verifiesAll };
    const series = await ChunkSeries.open(stub(), context, folder, options);
    const entries = await Array.fromAsync(texts, (text) => series.copy(`db/${text}`, text, [Buffer.from(text)]));
    await series.finish(entries.flat(), { hasFailures: false });
    return entries.flat();
  }

  test('keeps each file that a remaining generation lists', async () => {
    const folder = newFolder().volumes();
    await run(folder, ['kept', 'dropped']);
    const entries = await run(folder, ['kept']);
    expect(await folder.data.versions()).toEqual([entries[0].version]);
    await verifyContent(folder, entries);
  });

  test('expires nothing on a target that refuses deletes', async () => {
    const folder = newFolder().volumes();
    for (const text of ['one', 'two']) await run(folder, [text], { keep: 2 });
    vi.spyOn(folder.storage, 'canDelete').mockResolvedValue(false);
    expect(await (await Inventory.read(folder)).prune({ keep: 1 })).toEqual([]);
    expect(await folder.numbers()).toEqual([1, 2]);
  });

  test('notices a file that the disk damages as it is written', async () => {
    const folder = newFolder().volumes();
    const put = folder.storage.put.bind(folder.storage);
    vi.spyOn(folder.storage, 'put').mockImplementation((path, size, content) =>
      put(path, size, path.includes('/data/') ? [Buffer.alloc(size)] : content),
    );
    await expect(run(folder, ['one'], { verifiesAll: true })).rejects.toThrow('the disk damaged a file');
  });

  test('does not give a damaged file as a short one', async () => {
    const folder = newFolder().volumes();
    const entries = await run(folder, ['one']);
    const path = `volumes/data/${entries[0].version}`;
    await folder.storage.put(path, 0, [Buffer.alloc(await folder.storage.size(path))]);
    await expect(verifyContent(folder, entries)).rejects.toThrow('damaged in the backup');
  });

  test.each([
    [{ path: 'wiki' }, 'the backup has no wiki'],
    [{ path: 'db/one/file' }, 'is one archive'],
    [{ path: 'db', generationBytesMax: 1 }, 'too large for a node to list'],
  ])('says why it cannot list %j', async (selection, message) => {
    const backup = newFolder();
    await run(backup.volumes(), ['one']);
    await expect(listFiles(backup, selection)).rejects.toThrow(message);
  });
});

test.each(['..', 'a/b', ''])('an archive gets no member called "%s"', (name) => {
  expect(() => childOf({ path: Buffer.from('.') }, { name })).toThrow('an invalid name');
});

describe('a schedule', () => {
  const schedule = {
    host: 'a',
    hostName: 'attic',
    path: '/backup',
    everyMs: 86_400_000,
    keep: 1,
    author: { name: 'kim' },
  };
  const members = stub({ self: () => ({ aid: 'a', name: 'attic' }), online: () => [] });

  test.each([
    ['its author is no admin', 'kim is a user', 0, 'the backup could not run'],
    ['there are too many', null, LIMITS.destinationsMax, 'at most'],
  ])('is not requested if %s', async (_, ended, length, message) => {
    const registry = new Registry(stub({ store: { at: () => stub() } }));
    vi.spyOn(registry, 'whyEnded').mockReturnValue(ended);
    vi.spyOn(registry, 'schedules').mockReturnValue(
      Array.from({ length }, (_item, at) => ({ ...schedule, path: `/${at}` })),
    );
    await expect(registry.requestSchedule(schedule, {}, true)).rejects.toThrow(message);
  });

  test("does not run once its author's rights have ended", () => {
    const registry = { schedules: () => [schedule], whyEnded: () => 'kim is no longer an operator' };
    expect(() => new Scheduler({ members }, { registry }).ownSchedule('/backup')).toThrow('may no longer run');
  });

  test('does not run while a restore reads its folder', async () => {
    const registry = stub({ schedules: () => [schedule], whyEnded: () => null, record: async () => undefined });
    const parts = { registry, restores: { isReading: () => true }, operations: stub({ list: () => [] }) };
    const platform = stub({ members, clock: { mono: () => 0, wall: () => 0, now: () => ({ mono: 0, wall: 0 }) } });
    const scheduler = new Scheduler(platform, parts);
    vi.spyOn(scheduler, 'check').mockResolvedValue();
    await expect(scheduler.runNow('/backup', false, false)).rejects.toThrow('a restore is reading /backup');
    const acting = { use: async () => ({ ...parts, platform, scheduler }) };
    const save = vi.fn().mockRejectedValue(new Error('the run has begun'));
    const step = scheduledRunSteps.perform('copy', { ...context, platform: acting, input: schedule, save });
    await expect(step).rejects.toThrow('a restore is reading /backup');
    expect(save).not.toHaveBeenCalled();
  });

  test('does not replace the recovery key', async () => {
    const responses = { 'backups.list': [], 'backups.recovery-key': { key: 'first' } };
    const platform = { api: { call: async (method) => responses[method] }, members };
    await expect(setUp(platform, stub({}), { ...schedule, recoveryKey: 'second', dryRun: true })).rejects.toThrow(
      'has a recovery key',
    );
  });

  test.each([
    ['from a member without a signature', 'b', 1],
    ['if two admins must sign', 'a', 2],
  ])('is needed for credentials %s', async (_, node, admins) => {
    const platform = { members, node: { policy: () => ({ admins }) }, use: async () => stub() };
    const step = singleRunSteps.perform('copy', { ...context, platform, principal: { node }, input: {} });
    await expect(step).rejects.toThrow('only with an approved schedule');
  });

  test.each([
    ['/other', 'no backup to /other is known'],
    ['/backup', '/backup holds no backup'],
  ])('or an earlier run is needed to browse %s', async (target, message) => {
    const platform = stub({
      api: { call: async () => '00'.repeat(32) },
      machine: { use: () => ({ list: async () => [] }) },
    });
    const browsing = browseHere(platform, { list: () => [schedule] }, { target, path: '', isListing: true }, context);
    await expect(Array.fromAsync(browsing)).rejects.toThrow(message);
  });
});

describe('a run', () => {
  test('does not write to a target that another one has locked', async () => {
    const store = { lease: async () => stub({ signal }), put: async () => ({ succeeded: false }) };
    const lock = holdLock({ store, clock: { sleep: async () => undefined } }, '/backup', signal);
    await expect(lock.next()).rejects.toThrow('another backup is writing to /backup');
  });

  test('reports a node that is offline', async () => {
    const platform = { members: stub({ online: () => [] }), as: () => ({ streams: { open: () => [] } }) };
    await expect(Array.fromAsync(runJob(platform, { source: { node: 'b' } }, { principal: {} }))).rejects.toThrow(
      'is offline',
    );
  });

  test('does not take a failure to read attributes for their absence', async () => {
    const client = { call: () => Promise.reject(new Error('no quorum')) };
    await expect(attributesOf(client, [{ name: 'a', version: '1' }], context)).rejects.toThrow('no quorum');
  });

  test('gets no blob or host path of a kind that has none', async () => {
    const platform = stub({ features: [{ backup: async () => ({ kinds: [{ kind: 'name' }] }) }] });
    await expect(Array.fromAsync(readBlobHere(platform, {}, { kind: 'name' }))).rejects.toThrow('name has no blobs');
    await expect(hostPathHere(platform, { kind: 'name' })).rejects.toThrow('name has no host paths');
  });
});

describe('what the owner types', () => {
  test.each([
    [includeOf, ['image'], "does not know 'image'"],
    [excludesOf, ['wiki/data'], 'is not inside a volume'],
    [excludesOf, ['../a/b/c'], 'is not inside a volume'],
    [excludesOf, [`wiki/data/${'a'.repeat(200)}`], 'at most 32 paths'],
  ])('is not ignored if it is wrong: %#', (read, words, message) => {
    expect(() => read({ text: () => words[0], texts: () => words })).toThrow(message);
  });

  test.each([
    [{ kind: 'sftp' }, 'no SSH key or password'],
    [{ kind: 's3' }, 'no access key'],
    [{ kind: 'rclone', remote: 'nas' }, 'no remote called nas'],
  ])('must have the credentials for %j', (address, message) => {
    expect(() => selectRemotes(address, { target: { access_key_id: 'id' } })).toThrow(message);
  });

  test('gives an access key only to a bucket', () => {
    const values = { target: 'remote', address: 'kim@nas:backup', id: 'id', secret: 'secret' };
    expect(() => targetOf(values)).toThrow('not the address of a bucket');
  });

  test("offers neither the system's disk nor the data's for a new backup", async () => {
    const diskAt = (mountedAt) => ({ name: mountedAt, contents: [{ type: 'ext4', uuid: '0'.repeat(36), mountedAt }] });
    const report = { node: 'attic', uuid: null, path: '/data', disks: ['/', '/data', '/usb'].map(diskAt) };
    const api = {
      call: async (method) => (method === 'status' ? { nodes: [{ self: true, liveness: 'up' }] } : report),
    };
    const [{ choices }] = await targetFields(api, false);
    expect(choices.map(({ value }) => value)).toEqual(['disk attic /usb', 'remote']);
  });
});
