import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { hideFromAgents } from '#test/kit/builtins.ts';
import { stub } from '#test/kit/stub.ts';
import { Copy } from './storage/copy.ts';
import { linuxLogs } from './disk/linux-logs.ts';
import { packFolder } from './storage/folders.ts';
import { LocalVolumes } from './node/local-volumes.ts';
import { Nesting } from './replication/nesting.ts';
import { Pool } from './storage/pool.ts';
import { archiveOf, extractEntry } from './public/archive.ts';
import { missingSupport } from './public/support.ts';
import { LocalSet } from './sets/local-set.ts';
import { Reclaimer } from './space/reclaimer.ts';
import { KEYS } from './public/records.ts';
import { Recovery } from './node/recovery.ts';
import { relocationOf } from './node/relocation.ts';
import { Removals } from './requests/removals.ts';
import { start } from './service.ts';
import { StreamLog } from './storage/stream-log.ts';
import { TakeoverGuard } from './sets/takeover-guard.ts';

const root = realpathSync(mkdtempSync(join(tmpdir(), 'robonet-volumes-')));
afterAll(() => rmSync(root, { recursive: true }));

function folderAt(...names) {
  mkdirSync(join(root, ...names), { recursive: true });
  return join(root, ...names);
}

const ID = '0123456789ab';
const RECORD = { id: ID, epoch: 1, holder: 'a', standbys: [], waitMs: 0, volumes: { data: 'local' } };
const nodes = ['a', 'b', 'off'].map((aid) => ({ aid, name: aid }));
const members = { self: () => nodes[0], list: () => nodes, online: () => nodes.slice(0, 2) };

describe('the pool', () => {
  function poolWith(calls) {
    const disk = stub({ hasFolder: () => false, missingSupport: () => null, measure: async () => ({}), ...calls });
    const platform = stub({
      machine: { use: () => disk },
      state: { file: () => stub({ isInUse: true, readJson: () => ({}) }) },
      dataDisk: { folder: () => '/disk' },
    });
    return new Pool(platform);
  }

  test.each([
    ['from an incomplete copy', { hasFolder: () => true, mountState: () => 'rw' }, 'holds volumes is missing'],
    ['without btrfs', { missingSupport: () => 'no btrfs', mountState: () => 'rw' }, 'no btrfs'],
    ['once it has turned read-only', { mountState: () => 'ro' }, 'is full or has failed'],
  ])('does not open %s', async (_, calls, message) => {
    await expect(poolWith(calls).open()).rejects.toThrow(message);
  });

  test('keeps its folder while it cannot be unmounted', async () => {
    const unmount = vi.fn(async () => undefined);
    const change = vi.fn();
    const pool = poolWith({ unmount, mountState: () => (unmount.mock.calls.length < 1_000 ? 'rw' : undefined) });
    await expect(pool.changeFolder(change)).rejects.toThrow('is using the volumes');
    expect(change).not.toHaveBeenCalled();
  });

  test('does not move while a standby keeps receiving', async () => {
    const copy = vi.fn(async () => undefined);
    const platform = stub({
      workloads: { services: { hasSystemd: () => true } },
      clock: { sleep: async () => undefined },
    });
    const receiving = { set: { disk: { runExclusive: () => new Promise(() => {}) } } };
    const relocation = relocationOf({ platform, pool: stub() }, { all: () => [receiving] });
    await expect(relocation.whileStopped(copy, vi.fn())).rejects.toThrow('is receiving a large copy');
    expect(copy).not.toHaveBeenCalled();
  });

  test('lets a service wait while the last changes are copied to another disk', async () => {
    const sets = stub({ local: stub({ list: () => ({ entries: [] }) }) });
    const platform = stub({
      members: stub(members),
      use: async () => stub(),
      machine: { use: () => stub() },
      health: stub({ loop: () => stub() }),
      state: stub({ file: () => stub({ readJson: () => ({}) }) }),
      store: stub({ at: () => stub({ cached: () => sets }) }),
      workloads: { services: { hasSystemd: () => true } },
    });
    const { provides } = await start(platform);
    const attach = () => provides.attach('db', {}).catch(String);
    const waits = [];
    await provides.relocation().whileStopped(async () => waits.push(await attach()), vi.fn());
    expect(waits).toEqual([{ reason: 'busy', detail: 'its volumes are moving to another disk' }]);
  });
});

test.each([
  ['is crowded', true, true, 1],
  ['has room', false, true, 0],
  ['has room after a trim', true, false, 0],
])('snapshots are deleted for their space only if the pool %s', async (_, isCrowded, staysCrowded, deletions) => {
  const space = { isCrowded, freeBytes: 0, reserveBytes: 1e8 };
  const pool = { space, disk: stub({ mountState: () => 'rw' }), measure: async () => ({ isCrowded: staysCrowded }) };
  const copy = { isLoaded: true, snapshots: ['1-1-0', '1-2-0', '1-3-0'], drop: vi.fn() };
  const set = { copy, record: {}, disk: { runExclusive: (work) => work() }, keptOnFullDisk: () => [] };
  const platform = stub({ members, clock: { mono: () => 0, wall: () => 0 } });
  const sizes = stub({ differenceIn: () => async () => 1e9 });
  await new Reclaimer({ platform, pool }, stub({ all: () => [{ set }] }), sizes).makeRoom();
  expect(copy.drop).toHaveBeenCalledTimes(deletions);
});

test.each([
  ['other files have filled it', 1e8, 9e9, 0],
  ['the other files cannot be measured', 1e8, null, 0],
  ['volumes take over half of it', 1e8, 4e9, 1],
  ['an app has just added much', 1e9, 9e9, 1],
])('a full btrfs disk loses snapshots only to volumes: %s', async (_, addedBytes, otherBytes, deletions) => {
  const full = { freeBytes: 0, totalBytes: 1e10, allocatedBytes: 0, poolFreeBytes: 0, pendingBytes: 0 };
  const disk = stub({ mountState: () => 'rw', measure: async () => full, size: async () => otherBytes });
  const platform = stub({
    members,
    clock: { mono: () => 0, wall: () => 0 },
    machine: { use: () => disk },
    dataDisk: { choice: { path: '/mnt/usb' } },
  });
  const pool = Object.assign(new Pool(platform), { folder: () => '/mnt/usb/data' });
  await pool.measure();
  const copy = { isLoaded: true, snapshots: ['1-1-0', '1-2-0', '1-3-0'], drop: vi.fn() };
  const set = { copy, record: {}, disk: { runExclusive: (work) => work() }, keptOnFullDisk: () => [] };
  const sizes = stub({ differenceIn: () => async () => addedBytes });
  await new Reclaimer({ platform, pool }, stub({ all: () => [{ set }] }), sizes).makeRoom();
  expect(copy.drop).toHaveBeenCalledTimes(deletions);
});

test('a full disk deletes no snapshot that was taken on request', () => {
  const record = { ...RECORD, holder: 'b', requestedSnapshots: ['1-2-0'] };
  const set = { record, self: 'a', parts: { platform: { state: { retention: { cutoff: () => 0 } } } } };
  expect(LocalSet.prototype.keptOnFullDisk.call(set)).toContain('1-2-0');
});

describe('a node', () => {
  function localVolumes({ local, stored, pool: poolFields, found = [], removed = [] }) {
    const calls = [];
    const writing = { transact: async () => ({ succeeded: calls.push('write') > 0 }) };
    const platform = stub({
      members,
      store: stub({ at: () => ({ local: { list: () => ({ entries: removed }) } }), ...writing }),
      workloads: { services: { hasSystemd: () => true } },
    });
    const removeCopy = async () => calls.push('disk.removeCopy');
    const disk = stub(
      { removeCopy, findData: async () => found, load: async () => [], readLog: async () => Buffer.alloc(0) },
      calls,
      'disk',
    );
    const pool = stub({ isMoving: false, isUsed: true, exists: false, folder: () => '/pool', disk, ...poolFields });
    const sets = {
      ...{ ...writing, put: writing.transact, get: async () => stored && { value: stored, revision: 1 } },
      local: { get: () => local && { value: local }, list: () => ({ entries: [] }) },
    };
    const gates = { removeKeptContainers: vi.fn() };
    return { volumes: new LocalVolumes({ platform, pool, sets, gates }), calls, gates };
  }

  test.each([
    ['nothing is in the way', {}, ['write']],
    ['it knows a holder', { local: { ...RECORD, holder: 'b' } }, []],
    ['the quorum knows a holder', { stored: { ...RECORD, holder: 'b' } }, []],
  ])('creates the record of a service only if it has none: %s', async (_, situation, expected) => {
    const { volumes, calls } = localVolumes(situation);
    await volumes.create('db');
    expect(calls).toEqual(expected);
  });

  test.each([
    ['during a move to another disk', { pool: { isMoving: true } }, 'moving to another disk'],
    ['beside data that the mesh does not know', { found: ['/pool/db.1'] }, 'this mesh does not know'],
  ])('creates no empty volumes %s', async (_, situation, message) => {
    const { volumes, calls } = localVolumes(situation);
    await expect(volumes.create('db')).rejects.toThrow(message);
    expect(calls).toEqual([]);
  });

  test('deletes the folder of removed volumes once, and none for an id that is a path', async () => {
    const value = { service: 'db', holder: 'a', volumes: ['data'] };
    const { volumes, calls } = localVolumes({ removed: [ID, '1/../..'].map((key) => ({ key, value })) });
    await volumes.deleteRemoved();
    await volumes.deleteRemoved();
    expect(calls).toEqual(['disk.deleteFolder']);
  });

  test.each([
    ['deletes its kept containers', undefined, 1],
    ['spares the kept containers of a later service with that name', RECORD, 0],
  ])("the removal of a service's volumes %s", async (_, local, times) => {
    const removed = [{ key: ID, value: { service: 'db', holder: 'a', volumes: ['data'] } }];
    const { volumes, gates } = localVolumes({ removed, local });
    await volumes.deleteRemoved();
    expect(gates.removeKeptContainers).toHaveBeenCalledTimes(times);
  });

  test.each([true, false])('opens the pool for a removal only if the pool exists: %s', async (exists) => {
    const removed = [{ key: ID, value: { service: 'db', holder: 'a', volumes: ['data'] } }];
    const open = vi.fn();
    const { volumes, calls } = localVolumes({ removed, pool: { exists, open } });
    await volumes.deleteRemoved();
    expect(open).toHaveBeenCalledTimes(exists ? 1 : 0);
    expect(calls.includes('disk.removeCopy')).toBe(exists);
  });
});

describe('the recovery of volumes from an earlier installation', () => {
  const folder = join(folderAt('disk', 'robonet', 'old', 'volumes', 'data', 'local'), '..');

  function recover(named, fields, path = join(root, 'disk')) {
    const record = { ...RECORD, ...fields };
    const platform = stub({
      members,
      state: { file: () => stub({ readJson: () => ({}) }) },
      dataDisk: stub({ status: () => ({ path }), move: null }),
      store: { local: new Map() },
      workloads: { services: { hasSystemd: () => true } },
    });
    const disk = stub({ listEarlier: async () => [`${folder}/local/db.${ID}/data`], hasVolume: async () => false });
    const sets = { list: vi.fn(), local: new Map([['db', { value: record }]]) };
    const parts = { platform, sets, pool: { disk, folder: () => '/pool' } };
    const sides = { holder: record.holder === 'a' ? {} : undefined, set: { id: ID, record, parts, copy: {} } };
    return new Recovery(parts, { find: () => sides }).recover(named, true);
  }

  test.each([
    ['the only copy of lost volumes', undefined, {}, null],
    ['volumes that a standby has', undefined, { standbys: ['b'] }, expect.stringContaining('a holds volumes')],
    ['volumes on another node', undefined, { holder: 'b' }, expect.stringContaining('b holds volumes')],
    ['named volumes on this node', 'db', { standbys: ['b'] }, null],
  ])('replaces nothing that may be newer unasked: %s', async (_, named, record, skipped) => {
    expect(await recover(named, record)).toMatchObject([{ service: 'db', skipped }]);
  });

  test.each([
    ['an offline holder', undefined, { holder: 'off' }, 'and is offline'],
    ['another holder', 'db', { holder: 'b' }, 'the volumes of db are on b'],
    ['a service that is not there', 'wiki', {}, 'has no volumes of wiki'],
  ])('is refused for %s', async (_, named, record, message) => {
    await expect(recover(named, record)).rejects.toThrow(message);
  });
});

describe("a standby's log", () => {
  const { readLog, writeLog } = linuxLogs();

  test('is empty only if it does not exist, and not if it cannot be read', async () => {
    expect(await readLog(join(root, 'absent'))).toHaveLength(0);
    await expect(readLog(root)).rejects.toMatchObject({ code: 'EISDIR' });
  });

  test('does not acknowledge a record that the disk took only in part', async () => {
    await using file = await open(import.meta.filename);
    using _write = vi.spyOn(Object.getPrototypeOf(file), 'write').mockResolvedValue({ bytesWritten: 1 });
    await expect(writeLog(join(root, 'short'), 0, Buffer.from('one'))).rejects.toThrow('is full');
  });

  test('is not continued behind records that it has lost', async () => {
    const path = join(root, 'log');
    await writeLog(path, 0, Buffer.from('one'));
    await expect(writeLog(path, 6, Buffer.from('three'))).rejects.toThrow('has lost records');
    expect(readFileSync(path, 'utf8')).toBe('one');
  });
});

describe('an archive', () => {
  test('of a folder that cannot be read fails', async () => {
    await expect(Array.fromAsync(archiveOf(join(root, 'absent')))).rejects.toThrow('could not read all of');
  });

  test('that tar cannot unpack gives no file', async () => {
    await expect(extractEntry([Buffer.alloc(1_024, 'x')], folderAt('broken'), 'file')).rejects.toThrow(
      'could not unpack',
    );
  });

  test('gives no file behind a link', async () => {
    writeFileSync(join(folderAt('outside'), 'file'), '');
    symlinkSync(join(root, 'outside'), join(folderAt('source'), 'link'));
    await expect(extractEntry(archiveOf(join(root, 'source')), folderAt('target'), 'link/file')).rejects.toThrow(
      'a link',
    );
  });

  test('with a link is not reported as unpacked on Windows', async () => {
    writeFileSync(join(folderAt('linked'), 'file'), '');
    symlinkSync('file', join(root, 'linked', 'link'));
    const archive = archiveOf(join(root, 'linked'));
    using _platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
    await expect(extractEntry(archive, folderAt('windows'), '.')).rejects.toThrow('link cannot be unpacked on Windows');
    expect(readdirSync(join(root, 'windows'))).toEqual(['file']);
  });
});

test('an export of a file that the snapshot lacks packs nothing', async () => {
  const disk = { hasEntry: async () => false, pack: () => ['the whole volume'] };
  await expect(Array.fromAsync(packFolder(disk, '/snapshot', 'file'))).rejects.toThrow('has no file or folder');
});

test('nothing is deleted on the disk without something to delete', async () => {
  const calls = [];
  const disk = stub({ drop: async () => calls.push('drop') }, calls);
  const copy = new Copy({ disk }, 'db');
  await copy.drop([]);
  await copy.dropStaged();
  await new StreamLog(disk, '/log').clear();
  new TakeoverGuard(
    { platform: { runDirectory: root, state: { file: () => stub({ isInUse: false }, calls) } } },
    ID,
  ).forget();
  expect(calls).toEqual([]);
});

test.each([
  ['is unused', {}, false, 1],
  ['is in use', { hasUnusedWhole: false }, false, 0],
  ['is not loaded', { isLoaded: false }, false, 0],
  ['is on a failed pool', {}, true, 0],
])('a whole copy that %s is deleted only if it is known to be unused', async (_, state, hasFailed, deletions) => {
  const copy = { isLoaded: true, hasUnusedWhole: true, snapshots: [], nested: [], dropUnusedWhole: vi.fn(), ...state };
  await new Nesting().round([
    { copy, record: {}, self: 'a', disk: { runExclusive: (work) => work() }, parts: { pool: { hasFailed } } },
  ]);
  expect(copy.dropUnusedWhole).toHaveBeenCalledTimes(deletions);
});

test('the search for space pauses after it has found nothing to delete', async () => {
  let now = 0;
  const pool = { space: { isCrowded: true, freeBytes: 1, reserveBytes: 1e8 }, disk: { mountState: () => 'rw' } };
  const all = vi.fn(() => {
    now += 1_000;
    return [];
  });
  const reclaimer = new Reclaimer({ platform: { clock: { mono: () => now, wall: () => 0 } }, pool }, { all }, stub());
  await reclaimer.makeRoom();
  await reclaimer.makeRoom();
  expect(all).toHaveBeenCalledOnce();
});

test('a move of the pool fails if a subvolume cannot be read and no file is the cause', async () => {
  const copy = vi.fn(async () => []).mockResolvedValueOnce([{ kind: 'unreadable', copy: 'db.1', name: 'live-1' }]);
  const parts = { platform: { machine: { use: () => ({ copy }) } }, pool: stub({ exists: true }) };
  await expect(relocationOf(parts, { all: () => [] }).copyPool('/new', false, {})).rejects.toThrow('cannot be read');
});

test.each([
  ['its name', 'logs', 2],
  ['a path', '../other', 0],
])('the approved removal of one volume by %s deletes its folders at most once', async (_, key, deletions) => {
  const entriesAt = (prefix) => (prefix.startsWith(KEYS.removedVolumes) ? [{ key, value: 1, revision: 1 }] : []);
  const platform = {
    store: { at: (prefix) => ({ local: { list: () => ({ entries: entriesAt(prefix) }) } }) },
    workloads: { services: { hasSystemd: () => true } },
  };
  const parts = { platform, pool: { folder: () => '/pool', disk: { deleteFolder: vi.fn() } } };
  const set = stub({
    parts,
    service: 'db',
    id: ID,
    self: 'a',
    record: RECORD,
    copy: { livePath: () => '/live' },
    disk: { runExclusive: (work) => work() },
  });
  const removals = new Removals(parts);
  await removals.carryOut(set);
  await removals.carryOut(set);
  expect(parts.pool.disk.deleteFolder).toHaveBeenCalledTimes(deletions);
});

describe('a node without systemd', () => {
  hideFromAgents('systemd');

  test('does not replicate', () => {
    expect(missingSupport()).toBe('it has no systemd');
  });
});
