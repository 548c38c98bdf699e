import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { stub } from '#test/kit/stub.ts';
import { BackupFolder } from './format/backup-folder.ts';
import { checkUsable } from './worker/backup-job.ts';
import { scheduledRunSteps, singleRunSteps } from './operations/backup-steps.ts';
import { ChunkSeries } from './format/chunk-series.ts';
import { missingProblem } from './reports/obligations.ts';
import { membersOf } from './restic/archive.ts';
import { unusable } from './restic/repository.ts';
import { Salvage } from './restic/salvage.ts';
import { RepositoryWriter } from './restic/writer.ts';
import { prepare } from './restore/restoration.ts';
import { start } from './service.ts';
import { Snapshots } from './format/snapshots.ts';
import { LocalStorage } from './storage/local-storage.ts';
import { startRclone } from './storage/programs.ts';
import { Rclone } from './storage/rclone.ts';
import { RemoteStorage } from './storage/remote-storage.ts';
import { VolumeReader } from './format/volume-reader.ts';
import { VolumeRestore } from './restore/volume-restore.ts';

const root = mkdtempSync(join(tmpdir(), 'robonet-backups-'));
afterAll(() => rmSync(root, { recursive: true }));

const { signal } = new AbortController();
const context = { output: stub(), signal };
const newFolder = () =>
  new BackupFolder(new LocalStorage(mkdtempSync(join(root, 'backup-'))), new StoreKey(Buffer.alloc(32)));

describe('a target', () => {
  const keys = async () => ({ storeKey: '00'.repeat(32), secretsKeys: [], targets: {} });

  function check(target, input, known = null) {
    const client = { remote: async () => undefined, call: async (method) => (method === 'backups.find' ? known : {}) };
    return checkUsable({ target, ...input }, { ...context, client, keys });
  }

  test('with other files is not written to', async () => {
    const { path } = newFolder();
    await check(path, { systemDisk: true });
    writeFileSync(join(path, 'photo.jpg'), '');
    await expect(check(path, { systemDisk: true })).rejects.toThrow('is not empty');
  });

  test('whose disk is not mounted is not written to', async () => {
    const { path } = newFolder();
    mkdirSync(join(path, 'usb'));
    const known = { lastGood: { mountPoint: join(path, 'usb') } };
    await expect(check(join(path, 'usb', 'backup'), {}, known)).rejects.toThrow('is not mounted at');
  });

  test('that is remote is refused on Windows', async () => {
    using _platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
    await expect(startRclone([], { PATH: '/absent' })).rejects.toThrow('cannot be opened on Windows');
  });

  test('that is remote and refuses the credentials is not asked again', async () => {
    const request = vi.fn(async () => undefined).mockRejectedValueOnce(new Fault('RN-MESH-131', 'access denied'));
    using _start = vi.spyOn(Rclone, 'start').mockResolvedValue({ request, hasEnded: false });
    using _sleep = vi.spyOn(systemClock, 'sleep').mockResolvedValue();
    const storage = await RemoteStorage.open({ address: { kind: 's3' }, credentials: {} });
    await expect(storage.list('data')).rejects.toThrow('access denied');
  });
});

describe('a run in the agent', () => {
  /** Its worker reports `report`. `recorded` is what the registry has afterwards. */
  function perform(steps, { report, recorded }) {
    const schedule = { path: '/backup', author: {} };
    const find = vi.fn(() => recorded).mockReturnValueOnce({ lastGood: { at: 1 }, lastFailure: null });
    const line = `${JSON.stringify({ kind: 'backed-up', report })}\n`;
    const launch = () => stub({ stdout: Readable.from([Buffer.from(line)]), stdin: undefined, exited: undefined });
    const platform = stub({
      runDirectory: '/run',
      authority: { withToken: (_by, run) => run('token'), ofAgent: () => ({}) },
      workloads: { launcher: async () => launch },
      members: { self: () => ({ aid: 'a' }) },
      node: { policy: () => ({}) },
      use: async () => ({
        platform,
        registry: { find },
        scheduler: { ownSchedule: () => schedule },
        restores: stub(),
        open: () => '{}',
      }),
    });
    const input = { path: '/backup', target: '/backup' };
    return steps.perform('copy', { platform, input, signal, principal: { node: 'a' }, emit: vi.fn(), save: vi.fn() });
  }

  test.each([
    ['a failure', { lastGood: { at: 2 }, lastFailure: { at: 2, cause: 'the disk is full' } }, 'the disk is full'],
    ['nothing', { lastGood: { at: 1 }, lastFailure: null }, 'could not be recorded'],
  ])('fails if it has recorded %s', async (_, recorded, message) => {
    await expect(perform(scheduledRunSteps, { report: {}, recorded })).rejects.toThrow(message);
  });

  test('fails if its backup is incomplete', async () => {
    const report = { isGood: false, findings: ['wiki was not copied'] };
    await expect(perform(singleRunSteps, { report })).rejects.toThrow('wiki was not copied');
  });
});

test.each([
  ['backups.schedule', { path: '/backup' }, 'needs the node that has the disk'],
  ['backups.schedule', { path: '/backup', node: 'attic' }, "attic does not get the store's key"],
  ['backups.forget', { path: '/backup' }, 'no backup to /backup on attic is known'],
])('%s %j is refused', async (method, input, message) => {
  const keys = stub({ cached: () => keys, local: stub({ list: () => ({ entries: [] }) }) });
  const attic = { aid: 'a', name: 'attic', access: { rights: { work: false } } };
  const platform = stub({
    use: async () => stub(),
    store: stub({ at: () => keys }),
    state: stub({ file: () => stub({ isInUse: false, readJson: () => ({}) }) }),
    members: stub({ self: () => attic, find: () => attic }),
    authority: stub({ rightsOf: () => ({ role: 'admin', ended: null }) }),
  });
  const request = (await start(platform)).api[method]({ ...input, dryRun: true }, { principal: {} });
  await expect(request).rejects.toThrow(message);
});

test('an app whose backup lacks a part is not told to run the backup again', () => {
  const lastGood = { at: 0, apps: ['wiki'], partialApps: ['wiki'] };
  const backups = [{ host: 'a', hostName: 'attic', path: '/backup', schedule: null, lastGood, lastFailure: null }];
  expect(missingProblem({ subjects: ['wiki'], backups, accepted: [] }, 0)).toMatchObject([
    { next: expect.stringContaining('lists as not in any backup') },
  ]);
});

describe("restic's files", () => {
  const seriesIn = (folder) => ChunkSeries.open(stub(), context, folder, { policy: { keep: 1 }, time: 1, isDue: true });

  test('are not pruned while nothing has expired', async () => {
    using prune = vi.spyOn(Snapshots.prototype, 'prune').mockResolvedValue();
    await (await seriesIn(newFolder().volumes())).finish([], { hasFailures: false });
    expect(prune).not.toHaveBeenCalled();
  });

  test.each([
    ['ENOSPC', true, 1],
    ['ENOSPC', false, 0],
    ['EIO', true, 0],
  ])(
    'are pruned after a failed copy only for space, and where deletes are allowed: %s, %s',
    async (code, canDelete, prunes) => {
      const folder = newFolder().volumes();
      const series = await seriesIn(folder);
      const prune = vi.spyOn(series.snapshots, 'prune').mockResolvedValue();
      vi.spyOn(series.snapshots, 'copy').mockRejectedValue(Object.assign(new Error('failed'), { code }));
      vi.spyOn(folder.storage, 'canDelete').mockResolvedValue(canDelete);
      await expect(series.copyFiles({ name: 'db/data', source: {} })).rejects.toThrow('failed');
      expect(prune).toHaveBeenCalledTimes(prunes);
    },
  );

  test.each([true, false])('count as lost only if they are not whole: %s', async (isWhole) => {
    const folder = newFolder().volumes();
    const { snapshots } = await seriesIn(folder);
    Object.assign(snapshots, { verify: vi.fn(), writer: stub() });
    vi.spyOn(folder.repository, 'isWhole').mockResolvedValue(isWhole);
    expect(await snapshots.finish([{ metadata: { tree: 'a' } }])).toBe(isWhole ? 0 : 1);
  });

  test('keep their indexes where deletes are refused', async () => {
    const indexes = new Map(Array.from({ length: 100 }, (_, at) => [`${at}`, 1]));
    const repository = stub({
      catalog: async () => ({ indexes }),
      storage: { canDelete: async () => false },
      read: vi.fn(),
    });
    await new RepositoryWriter(repository, signal).mergeIndexes();
    expect(repository.read).not.toHaveBeenCalled();
  });

  const folderNode = { name: '.', type: 'dir', subtree: 'top', mtime: '2026-01-01T00:00:00Z', mode: 0 };
  const damaged = { nodes: () => Promise.reject(unusable('damaged in the backup')) };

  test('give no empty archive for a damaged top folder', async () => {
    const members = membersOf(damaged, { node: folderNode, path: Buffer.from('.') }, vi.fn());
    await expect(Array.fromAsync(members)).rejects.toThrow('damaged in the backup');
  });

  /** A folder of one file for each list of blobs. The blob `lost` cannot be read. */
  function repositoryOf(...contents) {
    const files = contents.map((content, at) => ({ name: `${at}`, type: 'file', content }));
    return {
      root: async () => folderNode,
      nodes: async () => files,
      async *content(_members, standIn) {
        yield await standIn('lost', 1);
      },
    };
  }

  test('cannot be read as an archive if all of their content is damaged', async () => {
    const archiveOf = (repository) =>
      Array.fromAsync(new Salvage(repository, { recovered: new Map(), earlier: async () => [] }).archive('top'));
    await archiveOf(repositoryOf(['lost'], ['intact']));
    await expect(archiveOf(repositoryOf(['lost']))).rejects.toThrow('damaged in the backup');
  });

  test('do not replace a volume in use if most of them are lost', async () => {
    const repository = { ...repositoryOf(['lost'], ['lost'], ['intact']), lengthOf: async () => 1 };
    const reader = new VolumeReader({ repository, numbers: async () => [] }, 1);
    const present = () => {
      throw unusable('the file is gone');
    };
    await expect(reader.verify('db/data', [{ name: 'db/data', metadata: { tree: 'top' } }], present)).rejects.toThrow(
      'damaged in the backup',
    );
  });
});

describe('a restore', () => {
  async function volumesOver(...existing) {
    const volumes = existing.map((reference) => ({
      service: reference.split('/')[0],
      name: reference.split('/')[1],
      isInUse: true,
    }));
    const client = {
      call: async (method) => (method === 'volumes.inventory' ? { volumes } : { isLost: false }),
    };
    const restore = new VolumeRestore(client, context, newFolder(), []);
    const entries = ['db/data', 'db/logs'].map((name) => ({ name, size: 0, metadata: {} }));
    await restore.select({ generation: { number: 1, entries }, skipped: [] }, 'db');
    return { restore };
  }

  test.each([
    ["gives a copy no other app's volumes", ['copy/data', 'copy/logs'], 'copy', 'choose another name'],
    ['does not mix volumes of two times', ['db/data'], 'db', 'only some volumes'],
  ])('%s', async (_, existing, name, message) => {
    const { restore } = await volumesOver(...existing);
    expect(() => restore.planService('db', ['data', 'logs'], name, undefined)).toThrow(message);
  });

  test("does not keep an app's present data when the owner wants data that the generation lacks", async () => {
    const { restore } = await volumesOver('wiki/data');
    const plan = () => restore.planService('wiki', ['data'], 'wiki', undefined);
    await restore.findLoss('wiki', 'attic', false);
    expect(plan().notes).toEqual([expect.stringContaining('it uses the data that is in wiki/data now')]);
    await restore.findLoss('wiki', 'attic', true);
    expect(plan).toThrow('this generation has no data of wiki');
  });

  test.each([
    ['whose confirmed generation is gone', {}, { stateTime: 1 }, 'the generation that was confirmed is gone'],
    ['of an app from a generation without apps', { app: 'wiki' }, undefined, 'holds no apps'],
  ])('%s is refused', async (_, request, attempt, message) => {
    const folder = newFolder();
    await folder.prepare();
    await folder.writeGeneration({ number: 1, time: 1, keep: 1, isFinished: true, entries: [], fallbacks: [] });
    await expect(
      prepare({ client: stub(), backup: { folder, keys: { secretsKeys: [] } }, request, attempt, context }),
    ).rejects.toThrow(message);
  });
});

test.each([
  ['its disk', ['attic'], [], /^Bring attic back online/],
  ['the app', ['shed'], ['wiki'], /^Bring attic back online/],
  ['one of two disks', ['attic', 'shed'], [], /^Run .*--on shed/],
])('no backup is advised that needs the offline node with %s', (_, hosts, apps, advice) => {
  const backups = hosts.map((host) => ({ host, path: '/backup', schedule: {}, lastGood: null, lastFailure: null }));
  const holdings = { subjects: ['wiki'], backups, accepted: [], offline: [{ name: 'attic', apps }] };
  expect(missingProblem(holdings, 0)[0].next).toMatch(advice);
});
