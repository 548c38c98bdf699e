import { describe, expect, test, vi } from 'vitest';
import { stub } from '#test/kit/stub.ts';
import { finishImport, hasLostVolume, openLive, prepare } from '../sets/contents.ts';
import { Holder } from './holder.ts';
import { importVolumes } from '../node/imports.ts';
import { fetchLastChanges } from './last-changes.ts';
import { Lease } from '../lease/lease.ts';
import { LocalSet } from '../sets/local-set.ts';
import { deleteFile } from '../space/space-requests.ts';
import { editOnHolder } from '../undo/undo-points.ts';

const RECORD = {
  id: '1',
  epoch: 2,
  holder: 'a',
  standbys: ['b'],
  base: '1-9-0',
  waitMs: 0,
  volumes: { data: 'replicated' },
};
const LOCAL = { volumes: { data: 'local' } };
const members = ['a', 'b'].map((aid) => ({ aid, name: aid, liveness: 'up' }));

/** The holder `a` of `db`. `calls` has what it does to its disk, its record and its service. */
function setOf({ record: fields = {}, copy = {}, disk = {}, rpc = async () => ({ snapshots: [] }), ...more } = {}) {
  const calls = [];
  const record = { ...RECORD, ...fields };
  const platform = stub({
    members: stub({ list: () => members, online: () => members }),
    rpc: { call: rpc },
    settings: { tasks: true },
    clock: { now: () => ({ wall: 0 }), wall: () => 0 },
    workloads: { services: stub({ hasSystemd: () => true, homeOf: () => '/home' }, calls, 'services') },
  });
  const pool = stub({
    folder: () => '/pool',
    disk: stub({ hasVolume: async () => true, missingSupport: () => null, ...disk }, calls, 'disk'),
    budget: stub({ windowMs: () => 2_000 }),
    ...{ isDiskFull: false, hasFailed: false },
  });
  const paths = { livePath: () => '/live', snapshotPath: () => '/snapshot', stagedPath: () => '/staged' };
  const set = stub({
    ...{ service: 'db', id: '1', self: 'a', record, entry: { value: record, revision: 1 } },
    parts: { platform, pool, plans: new Map() },
    copy: stub(
      {
        load: vi.fn(),
        snapshots: ['1-9-0'],
        nested: [],
        findNested: async () => [],
        lives: [2],
        isLoaded: true,
        ...paths,
        ...copy,
      },
      calls,
      'copy',
    ),
    lease: stub({ hasWritten: () => true, mayStart: () => true }),
    guard: stub({ awaited: () => [] }),
    fence: stub({ isStopping: false, unit: 'fence' }, calls, 'fence'),
    disk: { runExclusive: async (work) => work() },
    read: async () => ({ value: record }),
    write: async () => void calls.push('write'),
    edit: (change) => set.write(change),
    ...more,
  });
  return { set, record, calls };
}

describe('the folders', () => {
  const pendingImport = { id: 1, epoch: 2, undo: null };

  test.each([
    [{}, true],
    [{ epoch: 3 }, false],
    [{ holder: 'b' }, false],
    [{ waitMs: 1 }, false],
  ])('an import is moved into place only by the holder of its epoch: %o', async (record, isFinished) => {
    const { set, calls } = setOf({ record: { pendingImport, ...record } });
    await finishImport(set);
    expect(calls).toEqual(isFinished ? ['copy.adoptStaged', 'write'] : []);
  });

  test.each([
    ['another node holds it', { holder: 'b' }, 'changing their holder'],
    ['the former holder may still write', { waitMs: 1 }, 'changing their holder'],
    ['its base is lost', { base: '1-8-0' }, 'has lost its volumes'],
  ])('no subvolume is made if %s', async (_, record, message) => {
    const { set, calls } = setOf({ record, copy: { lives: [] } });
    await expect(openLive(set)).rejects.toThrow(message);
    expect(calls).toEqual([]);
  });

  test('a volume that an import has not moved into place yet is not lost', async () => {
    const isLost = (record) => hasLostVolume(setOf({ record, disk: { hasVolume: async () => false } }).set);
    expect([await isLost(LOCAL), await isLost({ ...LOCAL, pendingImport })]).toEqual([true, false]);
  });

  test.each([
    ['an existing volume stays as it is', LOCAL, true, []],
    ['the source of a new one is deleted once it is copied', { volumes: {} }, true, ['write', 'disk.deleteFolder']],
    ['a source that was not copied stays', { volumes: {} }, false, ['write']],
  ])('%s', async (_, record, isCopied, expected) => {
    const { set, calls } = setOf({ record, disk: { createVolume: async () => isCopied } });
    await prepare(set, { data: { copies: 1 } });
    expect(calls).toEqual(expected);
  });
});

describe('a holder whose epoch has ended', () => {
  function pastHolder() {
    const { set, record, calls } = setOf({ copy: { lives: [2, 3] } });
    const holder = new Holder(set);
    vi.spyOn(holder.replicator, 'round').mockImplementation(async () => void calls.push('round'));
    vi.spyOn(holder.replicator, 'snapshot').mockImplementation(async () => `${calls.push('snapshot')}`);
    vi.spyOn(holder.replicator, 'hold').mockReturnValue(vi.fn());
    record.epoch = 3;
    return { holder, calls };
  }

  test('replicates nothing', async () => {
    const { holder, calls } = pastHolder();
    await holder.replicate();
    expect(calls).toEqual([]);
  });

  test('takes no snapshot, and does not start the service', async () => {
    const { holder, calls } = pastHolder();
    await expect(holder.checkpoint()).rejects.toThrow('changing their holder');
    expect(await holder.attach({})).toMatchObject({ reason: 'busy' });
    expect(calls).toEqual([]);
  });
});

describe('a holder', () => {
  test('does not start the service during a shutdown', async () => {
    const { set } = setOf({ record: LOCAL, fence: { isStopping: true } });
    expect(await new Holder(set).attach({})).toMatchObject({ reason: 'shutdown' });
  });

  test.each([
    ['the former holder may still write', { waitMs: 1 }, false, 'lease', 'former holder has ended'],
    ['a former holder may run it with a missing device', { unawareHolders: ['b'] }, true, 'holder', 'until b returns'],
    ['it has its devices, but no lease yet', { unawareHolders: ['b'] }, false, 'quorum', 'waiting for a quorum'],
  ])('does not start the service while %s, and says so', async (_, record, lacksDevices, reason, detail) => {
    const lease = stub({ hasWritten: () => true, mayStart: () => false, lacksDevices });
    const { set, calls } = setOf({ record, lease });
    expect(await new Holder(set).attach({})).toEqual({ reason, detail: expect.stringContaining(detail) });
    expect(calls).toEqual([]);
  });

  test('does not hand over a local volume', async () => {
    const { set, calls } = setOf({ record: LOCAL });
    set.parts.platform.workloads.services.inspect = async () => undefined;
    const holder = new Holder(set);
    Object.assign(holder.replicator, { snapshot: vi.fn(), flush: vi.fn(), flushPatiently: vi.fn() });
    await expect(holder.handOver('b')).rejects.toThrow('has a local volume');
    expect(calls).toEqual([]);
  });

  test('runs one move, restore or import at a time', async () => {
    const holder = new Holder(setOf().set);
    const second = () => holder.whileStopped('restoring', async () => 'done');
    await expect(holder.whileStopped('importing', second)).rejects.toThrow('are busy: importing');
  });

  test("refuses to become the owner's choice while the volumes move away", async () => {
    const { set, calls } = setOf();
    const holder = new Holder(set);
    const choose = () => holder.handOver('a', true);
    await expect(holder.whileStopped('moving to b', choose)).rejects.toThrow('are busy: moving to b');
    expect(calls).not.toContain('write');
    await choose();
    expect(calls).toContain('write');
  });

  test.each(['resolve', 'reject'])('waits with an import until a stop has ended (%s)', async (end) => {
    const revoked = Promise.withResolvers();
    const revoke = vi.fn().mockReturnValueOnce(revoked.promise);
    const { set } = setOf({ fence: stub({ isStopping: false, isActive: async () => true, revoke }), hasSystemd: true });
    set.parts.plans.set('db', { use: 'stopped' });
    const holder = new Holder(set);
    const stopping = Promise.allSettled([holder.follow()]);
    await vi.waitFor(() => expect(revoke).toHaveBeenCalled());
    const importing = holder.whileStopped('importing', async () => 'done');
    expect(holder.activity).toBe('stopping');
    revoked[end]();
    await expect(importing).resolves.toBe('done');
    await stopping;
  });

  test.each([
    [{}, '1-8-0'],
    [LOCAL, '1-9-0'],
  ])('gives a backup no folder of a snapshot that it lacks', (record, snapshot) => {
    expect(() => new Holder(setOf({ record }).set).holdFolder('data', snapshot)).toThrow('no such volume or snapshot');
  });

  test.each([{ epoch: 3 }, { trial: {} }])(
    'does not stop the service to skip epochs if the record has %o',
    async (change) => {
      const { set, calls } = setOf({ read: async () => ({ value: { ...RECORD, ...change } }) });
      const holder = new Holder(set);
      vi.spyOn(holder.replicator, 'hasUndoneTakeover', 'get').mockReturnValue(true);
      vi.spyOn(holder.replicator, 'snapshot').mockResolvedValue('2-1-0');
      await holder.follow();
      expect(calls).toEqual([]);
    },
  );

  test('reports a standby that lacks the newest snapshot after a flush', async () => {
    const holder = new Holder(setOf().set);
    let attempts = 0;
    vi.spyOn(holder.renewal, 'ask').mockResolvedValue(undefined);
    await expect(holder.replicator.flush('b')).rejects.toThrow('lacks the newest snapshot');
    vi.spyOn(holder.replicator, 'flush').mockImplementation(async () => {
      attempts += 1;
      if (attempts < 10) throw new Error('no space');
    });
    await expect(holder.replicator.flushPatiently('b')).rejects.toThrow('b did not get a copy: no space');
  });

  test('keeps no undo point without a snapshot, unless its data is lost', async () => {
    const { set, calls } = setOf();
    const local = { get: () => ({ set }), holder: () => ({ checkpoint: () => Promise.reject(new Error('busy')) }) };
    await expect(editOnHolder(local, { service: 'db', edit: { kind: 'data' } }, 'b')).rejects.toThrow('busy');
    expect(calls).toEqual([]);
  });
});

test.each([
  ['a file that does not exist', {}, false, false, 'has no file'],
  ['a dry run', {}, true, true, null],
  ['an update', { trial: {} }, true, false, 'is being moved or updated'],
  ['a later epoch', { epoch: 3 }, true, false, 'is being moved or updated'],
  ['a wait for the former holder', { waitMs: 1 }, true, false, 'is being moved or updated'],
])('no file is deleted for %s', async (_, record, exists, dryRun, message) => {
  const disk = { hasEntry: async () => exists, deleteFile: vi.fn(async () => undefined) };
  const { set } = setOf({ record: { ...LOCAL, ...record }, disk });
  const local = { get: () => ({ set }), holder: () => ({ epoch: 2, folderOf: async () => '/data' }) };
  const result = await deleteFile(local, { service: 'db', name: 'data', path: 'file', dryRun }).catch(String);
  expect(result).toEqual(message && expect.stringContaining(message));
  expect(disk.deleteFile).not.toHaveBeenCalled();
});

test('an import does not take over from a holder that is running', async () => {
  const { set, calls } = setOf({ record: { ...LOCAL, holder: 'b', standbys: ['a'] } });
  const local = { all: () => [], create: vi.fn(), get: () => ({ set }), find: vi.fn() };
  await expect(importVolumes(local, 'db', [], true)).rejects.toThrow('the volumes of db are on b');
  expect(calls).toEqual([]);
});

test.each([
  ['local', false],
  ['replicated', true],
])('an import uses the btrfs pool only for a replicated volume: %s', async (kind, usesPool) => {
  const { set, calls } = setOf({ record: { volumes: { data: kind } } });
  set.copy.load = async () => calls.push('copy.load');
  const holder = stub({ whileStopped: (_activity, work) => work(), replicator: stub() });
  const local = stub({ all: () => [], get: () => ({ set }), holder: () => holder });
  await importVolumes(local, 'db', [{ name: 'data', open: () => [] }], false);
  expect(calls).toContain('disk.unpack');
  expect(calls.some((call) => call.startsWith('copy.'))).toBe(usesPool);
});

test.each([
  ['does not respond', 'gone', '1-9-0', 'it does not respond'],
  ['offers a snapshot of another epoch', 'b', '2-1-0', 'is from another epoch'],
])('a successor takes nothing from a former holder that %s', async (_, from, snapshot, message) => {
  const { set } = setOf({ rpc: async () => snapshot, copy: { snapshots: ['1-9-0', '2-1-0'] } });
  await expect(fetchLastChanges(set, from)).rejects.toThrow(message);
});

describe.each([{ holder: 'b' }, { waitMs: 12_000 }])('a record with %o', (change) => {
  const value = { ...RECORD, isPinned: true, ...change };

  test('starts nothing, even on a pinned node', () => {
    expect(new Lease('a', true).mayStart(RECORD, 0)).toBe(true);
    expect(new Lease('a', true).mayStart(value, 0)).toBe(false);
  });

  test('gives no lease', () => {
    const lease = new Lease('a', false);
    lease.onWritten({ value, revision: 1 }, 0);
    expect(lease.deadline).toBeUndefined();
  });

  test('is not written by this node', async () => {
    const set = localSet(value);
    await expect(set.write((record) => record)).rejects.toThrow('this node does not hold the volumes of db');
  });
});

test('volumes that were removed and created again are not taken for the earlier ones', () => {
  expect(() => localSet({ ...RECORD, id: '2' }).record).toThrow('the volumes of db were removed');
});

test('a holder that a standby has superseded does not write its record', async () => {
  const set = localSet(RECORD);
  vi.spyOn(set.guard, 'supersededBy').mockReturnValue('b');
  await expect(set.write((record) => record)).rejects.toThrow('the volumes of db were taken over');
});

test('does not write or delete the pin file while the pin is unchanged', () => {
  const calls = [];
  const set = localSet(RECORD, calls);
  set.applyLease();
  set.forget();
  expect(calls).toEqual([]);
});

function localSet(value, calls = []) {
  const platform = stub({
    members: { self: () => members[0], list: () => members },
    state: { file: () => stub({ isInUse: false }, calls) },
    runDirectory: '/run/robonet',
    machine: { use: () => stub() },
  });
  const set = new LocalSet(
    { platform, leases: stub(), sets: { local: new Map([['db', { value, revision: 1 }]]) } },
    'db',
    '1',
  );
  return Object.assign(set, { swap: async () => 2 });
}
