import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { describe, expect, test, vi } from 'vitest';
import { replaceBuiltins } from '#test/kit/builtins.ts';
import { stub } from '#test/kit/stub.ts';
import { Mounts } from './mounts.ts';
import { Mover } from './mover.ts';
import { panels } from './panels.ts';
import { problemsOf } from './problems.ts';
import { checkBeforeErasing, planMove } from './plan.ts';
import { describeUse } from './public/use-disk.ts';
import { start } from './service.ts';
import { cleanUp, copyAndSwitch } from './switch.ts';

const UUID = '01234567-0123-0123-0123-0123456789ab';
const GIB = 2 ** 30;
const diskWith = (content = {}, device = '/dev/sdb') => ({
  ...{ device, id: 'seen', name: 'SSD', bytes: 10 * GIB },
  contents: [{ device: `${device}1`, type: 'ext4', uuid: UUID, label: null, bytes: GIB, mountedAt: null, ...content }],
});
const MOVE = {
  id: '1',
  kind: 'copy',
  from: { root: '/old', path: '/old' },
  to: { id: 'new', path: tmpdir() },
  bytes: 1,
  freeBytes: 1,
};

/** `calls` has what is done to disks and to the stored move. */
function platformWith({ dataDisk = {}, volumes = {}, port = {}, disks = [], folders = [] } = {}) {
  const calls = [];
  const loops = {};
  const relocation = stub({
    heldServices: () => [],
    copyPool: async () => [],
    whileStopped: (copy, commit) => copy().then(commit),
    ...volumes,
  });
  const objects = stub({ list: () => [], beginMove: () => stub({ finish: (work) => work() }) });
  const reads = { describe: async () => disks, size: async () => 0, mayMoveImages: () => false };
  const place = { choice: null, move: null, isPresent: () => true, folder: () => '/old/x', folderOn: () => '/new/x' };
  const platform = stub({
    stateDirectory: tmpdir(),
    use: async (name) => (name === 'volumes' ? { relocation: () => relocation } : objects),
    api: { call: async () => ({ problem: null, path: null }) },
    machine: { use: () => stub({ ...reads, ...port }, calls) },
    dataDisk: stub({ ...place, status: () => ({}), ...dataDisk }, calls),
    state: { file: () => stub({ readJson: () => ({}) }) },
    members: { self: () => ({ name: 'attic' }) },
    clock: { mono: () => 0 },
    backupFolders: () => folders,
    workloads: stub({ imageStorage: stub({ hold: (work) => work() }) }),
    loop: (name, _options, round) => stub(Object.assign(loops, { [name]: round })),
  });
  return { platform, calls, loops };
}

test.each([
  ['the system disk', { mountedAt: '/' }, {}, {}, 'holds the system'],
  ['the data disk', {}, { uuid: UUID }, {}, 'holds the data of attic'],
  ['a mounted disk', { mountedAt: '/media/photos' }, {}, {}, 'is mounted'],
  ['a disk that was swapped since the question', {}, {}, { erase: 'other' }, 'is not what was confirmed'],
  ['a disk during a move', {}, { move: { failure: null } }, {}, 'already moving'],
  ['a disk while the data disk is missing', {}, { problem: 'it is missing' }, {}, 'it is missing'],
])('%s is not erased', (_, content, state, request, message) => {
  const report = {
    node: 'attic',
    problem: null,
    move: null,
    uuid: null,
    path: null,
    disks: [diskWith(content)],
    ...state,
  };
  expect(() => describeUse(report, { disk: '/dev/sdb', erase: 'seen', replace: false, ...request })).toThrow(message);
});

test.each([
  ['volumes are missing', { volumes: { missingFolder: () => '/gone' } }, 'the volumes in /gone are missing'],
  ['the data would not fit', { port: { size: async () => 10 * GIB } }, 'has room for'],
])('no disk is erased if %s', async (_, situation, message) => {
  await expect(checkBeforeErasing(platformWith(situation).platform, diskWith(), false)).rejects.toThrow(message);
});

describe('the file system of a new disk', () => {
  /** The statfs(2) types, by mount point. */
  const TYPES = { '/mnt/ext4': 0xef53, '/mnt/fat': 0x4d44, '/mnt/exfat': 0x2011bab0, '/mnt/fuse': 0x65735546 };
  replaceBuiltins(fs, (real) => ({
    statfsSync: (path) => (path in TYPES ? { type: TYPES[path], bavail: GIB, bsize: 1 } : real.statfsSync(path)),
  }));

  function plan(path, volumesFolder) {
    const { platform } = platformWith({ volumes: { folder: () => volumesFolder } });
    platform.api.call = async () => ({ from: MOVE.from, bytes: 1 });
    return planMove(platform, { path, replace: false });
  }

  test.each(['/mnt/fat', '/mnt/exfat', '/mnt/fuse'])('must keep file owners to hold volumes: %s', async (path) => {
    await expect(plan(path, '/old/volumes')).rejects.toThrow(`the file system of ${path} cannot hold volumes`);
  });

  test.each([
    ['keeps file owners', '/mnt/ext4', '/old/volumes'],
    ['gets no volumes', '/mnt/fat', undefined],
  ])('is accepted if it %s', async (_, path, volumesFolder) => {
    expect(await plan(path, volumesFolder)).toMatchObject({ kind: 'copy' });
  });
});

describe('a disk is not mounted', () => {
  const clones = [diskWith(), diskWith({}, '/dev/sdc')];
  const choice = { id: 'old', path: '/mnt/data', device: { uuid: UUID, name: 'SSD' } };

  test.each([
    ['beside its clone', clones, undefined, 'is a clone'],
    ['if it did not keep its new file system', [diskWith({ type: null })], 'seen', 'did not keep'],
  ])('%s', async (_, disks, erase, message) => {
    const { platform, calls } = platformWith({ disks });
    await expect(start(platform).highRiskCommands['disks.mount']({ disk: '/dev/sdb', erase })).rejects.toThrow(message);
    expect(calls).not.toContain('mount');
  });

  test('at boot beside its clone, which is reported', async () => {
    const { platform, calls, loops } = platformWith({ disks: clones, dataDisk: { choice } });
    start(platform);
    await expect(loops['mounting the data disk']()).rejects.toThrow('a clone of it are both plugged in');
    expect(calls).toEqual([]);
  });
});

describe('a move', () => {
  test.each([
    ['nothing is missing', {}, undefined],
    ['the new disk is unmounted', { dataDisk: { isPresent: () => false } }, 'the new disk was unmounted'],
    ['the old disk is unmounted', { dataDisk: { folder: () => undefined } }, 'the old disk was unmounted'],
    [
      "the volumes' disk is unmounted",
      { volumes: { missingFolder: () => '/gone' } },
      'the disk of the volumes was unmounted',
    ],
  ])('switches only with both disks: %s', async (_, situation, message) => {
    const { platform, calls } = platformWith(situation);
    const failure = await copyAndSwitch(platform, MOVE, stub(), new AbortController().signal, vi.fn()).catch(
      (error) => error,
    );
    expect([failure?.message, calls.includes('saveMove')]).toEqual([message, message === undefined]);
  });

  test.each([
    ['both disks are there', [], ['remove', 'endMove']],
    ['the new disk is unmounted', [MOVE.to], []],
    ['the old disk is unmounted', [MOVE.from], ['endMove']],
  ])('deletes the former folders only with both disks: %s', async (_, absent, expected) => {
    const { platform, calls } = platformWith({ dataDisk: { isPresent: (disk) => !absent.includes(disk) } });
    await cleanUp(platform, { ...MOVE, vacated: ['/old/volumes'] }).catch(() => undefined);
    expect(calls).toEqual(expected);
  });

  test('is neither replaced while it runs nor cancelled after its switch', async () => {
    const { platform, calls } = platformWith({ dataDisk: { move: { ...MOVE, vacated: [] } } });
    const mover = new Mover(platform, new Mounts(platform));
    await expect(mover.begin({ path: null, replace: false })).rejects.toThrow('already moving');
    const onCancel = vi.spyOn(mover, 'onCancel');
    await expect(mover.cancel()).rejects.toThrow('no move is left to cancel');
    expect(onCancel).not.toHaveBeenCalled();
    expect(calls).toEqual([]);
  });

  test('does not switch while a file of a volume cannot be read', async () => {
    const copy = vi.fn(async () => 'copied').mockResolvedValueOnce('unreadable');
    const { platform, calls } = platformWith({ port: { copy }, volumes: { folder: () => '/old/volumes' } });
    await expect(copyAndSwitch(platform, MOVE, stub(), new AbortController().signal, vi.fn())).rejects.toThrow(
      'cannot be read',
    );
    expect(calls).not.toContain('saveMove');
  });

  test('keeps the images that it has copied', async () => {
    const { platform, calls } = platformWith({ port: { copy: async () => 'copied' } });
    platform.workloads.services = stub({ adopt: async () => [] });
    await copyAndSwitch(
      platform,
      { ...MOVE, to: { ...MOVE.to, hasImages: true } },
      stub(),
      new AbortController().signal,
      vi.fn(),
    );
    expect(calls).toEqual(['saveMove']);
  });

  test('that switched while it was being cancelled is not reported as cancelled', async () => {
    const { platform } = platformWith({ dataDisk: { move: MOVE } });
    const mover = new Mover(platform, new Mounts(platform));
    vi.spyOn(mover, 'onCancel').mockResolvedValue();
    await expect(mover.cancel()).rejects.toThrow('no move is left to cancel');
  });

  test('whose operation is gone is reported as cancelled', async () => {
    const { platform } = platformWith({ dataDisk: { move: MOVE } });
    const mover = new Mover(platform, new Mounts(platform));
    await mover.resume();
    expect(mover.progress().failure).toBe('it was cancelled');
  });

  test.each([
    ['failed', [{ ...MOVE, to: 'SSD', step: 'copying', copiedBytes: 0, failure: 'no space' }], 'no space'],
    ['was cancelled', [], 'the move was cancelled'],
  ])('that %s is not reported as done', async (_, progress, message) => {
    const { platform } = platformWith({ dataDisk: { move: MOVE } });
    using _begin = vi.spyOn(Mover.prototype, 'begin').mockResolvedValue();
    using _progress = vi.spyOn(Mover.prototype, 'progress').mockImplementation(() => progress.shift() ?? null);
    await expect(Array.fromAsync(start(platform).api['objects.move']({}, {}))).rejects.toThrow(message);
  });
});

test.each([
  ['another disk', {}, [{ host: 'shed', path: '/mnt/robonet-99999999/backup' }], true],
  ['a disk that was formatted for backups', { label: 'robonet-backup' }, [], false],
  ["the disk of another node's backup", {}, [{ host: 'shed', path: '/mnt/robonet-01234567/backup' }], false],
  ['a mounted disk with a backup', { mountedAt: '/mnt/usb' }, [{ host: 'attic', path: '/mnt/usb/backup' }], false],
])('whether %s is proposed for data', async (_, content, folders, isProposed) => {
  const dataDisk = { choice: { path: '/mnt/data' }, status: () => ({ kind: 'missing' }) };
  const { platform } = platformWith({ disks: [diskWith(content)], folders, dataDisk });
  const mounts = new Mounts(platform);
  await mounts.refresh();
  const report = { node: 'attic', path: null, uuid: null, move: null, problem: null, disks: mounts.devices };
  const api = { call: async (method) => (method === 'status' ? { nodes: [{ self: true }] } : report) };
  const offers = [
    problemsOf(platform, mounts.devices, null),
    await panels[0].load({ api }),
    await panels[0].checklist({ api }),
  ];
  expect(offers.map((each) => JSON.stringify(each).includes('"disk":"/dev/sdb"'))).toEqual(Array(3).fill(isProposed));
});
