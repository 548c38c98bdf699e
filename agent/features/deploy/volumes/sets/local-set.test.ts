import { expect, test, vi } from 'vitest';
import { LocalSet } from './local-set.ts';
import { Reclaimer } from '../space/reclaimer.ts';

const clock = vi.hoisted(() => ({ now: 0 }));
vi.mock('#agent/platform/workloads/fence.ts', () => ({
  sinceBoot: () => clock.now,
  fenceOf: () => ({ setDeadline: vi.fn(), setPromisers: vi.fn(), revoke: async () => undefined }),
}));

test('a lease that runs out is recorded once, and one that is renewed or handed over is not', () => {
  const self = { aid: 'a', name: 'attic' };
  const record = vi.fn();
  const platform = {
    members: { self: () => self, list: () => [self] },
    state: { file: () => ({ isInUse: false }) },
    node: { record },
    runDirectory: '/run/robonet',
    workloads: { services: { hasSystemd: () => true } },
  };
  const set = new LocalSet(
    { platform, sets: { local: new Map() }, plans: new Map([['db', { use: 'running' }]]) },
    'db',
    '1',
  );
  const value = { holder: 'a', epoch: 1, waitMs: 0, isPinned: false };
  const applyAt = (now, change = () => undefined) => {
    clock.now = now;
    change();
    set.applyLease();
  };
  const renew = () => set.lease.onWritten({ value, revision: 1 }, clock.now);

  applyAt(1_000, renew);
  applyAt(9_000, renew);
  applyAt(18_000);
  expect(record).not.toHaveBeenCalled();
  applyAt(20_000);
  applyAt(22_000);
  expect(record.mock.calls).toEqual([
    [
      {
        code: 'VOLUME_LEASE_ENDED',
        severity: 'warning',
        text: expect.stringContaining('service db was paused on attic'),
      },
    ],
  ]);
  applyAt(24_000, renew);
  applyAt(25_000, () => set.lease.observe({ value: { ...value, holder: 'b' }, revision: 2 }, () => clock.now));
  applyAt(60_000);
  expect(record).toHaveBeenCalledOnce();
});

test("the fence of a superseded holder closes despite its pin, and gets no standby's tokens unless it gets all", async () => {
  const nodes = [{ aid: 'a' }, { aid: 'b', address: '192.0.2.2:7411' }, { aid: 'c', address: '192.0.2.3:7411' }];
  const platform = {
    members: { self: () => nodes[0], list: () => nodes },
    state: { file: () => ({ writeJson: vi.fn() }) },
    runDirectory: '/run/robonet',
    workloads: { services: { hasSystemd: () => true } },
  };
  const entry = {
    value: { id: '1', holder: 'a', epoch: 1, waitMs: 0, isPinned: true, standbys: ['b', 'c'] },
    revision: 1,
  };
  const set = new LocalSet(
    { platform, leases: { read: vi.fn() }, sets: { local: new Map([['db', entry]]) } },
    'db',
    '1',
  );
  set.lease.onWritten(entry, 0);
  set.applyLease();
  set.guard.onResponse(entry.value, 'b', true);
  set.applyLease();
  expect(set.fence.setDeadline.mock.calls).toEqual([[Infinity], [0]]);
  await expect(set.write((record) => record)).rejects.toThrow('were taken over');
  set.delegate(
    new Map([
      ['b', { port: 7411, seed: 's' }],
      ['c', undefined],
    ]),
  );
  expect(set.fence.setPromisers).toHaveBeenCalledWith([], 10_000);
});

test.each([
  [false, 903_000],
  [true, 960_000],
  [false, 960_000, '/app/app.db-wal'],
])(
  'a pinned holder that was replaced keeps its subvolume until it has reported its changes: %s',
  async (wasWritten, until, fileBeside?) => {
    const platform = {
      members: { self: () => ({ aid: 'a' }) },
      state: { file: () => ({ isInUse: false }) },
      clock: { now: () => ({ wall: 960_000 }) },
      runDirectory: '/run/robonet',
      workloads: { services: { hasSystemd: () => true } },
    };
    const value = { id: '1', holder: 'b', standbys: ['a'], epoch: 1_001, base: '1-5-100', waitMs: 12_000, loss: null };
    const set = new LocalSet(
      {
        platform,
        gates: { open: vi.fn(), state: () => ({}), keptContainers: () => [], findFileBeside: async () => fileBeside },
        plans: new Map([['db', { mountsFile: true }]]),
        leases: { read: vi.fn() },
        sets: { local: new Map([['db', { value, revision: 2 }]]) },
      },
      'db',
      '1',
    );
    Object.assign(set.copy, {
      lives: [1],
      snapshots: ['1-5-100', '1-6-900'],
      retire: vi.fn(),
      wasWritten: async () => wasWritten,
    });
    const swap = vi.spyOn(set, 'swap').mockRejectedValueOnce(new Error('no quorum')).mockResolvedValue(3);
    await expect(set.retireLives()).rejects.toThrow('no quorum');
    await set.retireLives();
    expect(swap.mock.lastCall[1].loss).toMatchObject({ node: 'a', since: 100_000, until });
    expect(swap.mock.lastCall[1].loss.mayLackFilesBeside).toBe(fileBeside && true);
    expect(set.copy.retire).toHaveBeenCalledOnce();
  },
);

test("neither thinning nor a full disk deletes the last update's snapshot", async () => {
  const platform = {
    members: { self: () => ({ aid: 'a' }) },
    state: { file: () => ({}), retention: { cutoff: () => 0 } },
    store: { at: () => ({ local: new Map() }) },
    node: { record: vi.fn() },
    clock: { mono: () => 0, wall: () => 0 },
    runDirectory: '/run/robonet',
    workloads: { services: { hasSystemd: () => true } },
  };
  const disk = { snapshot: async () => 'taken', drop: async () => undefined, mountState: () => 'rw', trim: vi.fn() };
  const space = { isCrowded: true, freeBytes: 0, reserveBytes: 1e8 };
  const sets = { local: new Map([['db', { value: { id: '1', marks: [{ snapshot: '1-2-0' }] } }]]) };
  const set = new LocalSet({ platform, sets, pool: { disk, space, measure: async () => space } }, 'db', '1');
  set.copy.snapshots = Array.from({ length: 20 }, (_, index) => `1-${index}-0`);
  await set.copy.snapshot({ epoch: 1, wall: 0, volumes: [], needed: [] });
  expect(['1-2-0', '1-3-0'].map((id) => set.copy.snapshots.includes(id))).toEqual([true, false]);

  set.copy.snapshots = ['1-1-0', '1-2-0', '1-3-0', '1-4-0'];
  vi.spyOn(set.copy, 'isLoaded', 'get').mockReturnValue(true);
  const sizes = { differenceIn: () => async () => 1e9, expire: vi.fn() };
  const reclaimer = new Reclaimer(set.parts, { all: () => [{ set }], find: vi.fn() }, sizes);
  for (let round = 0; round < 3; round += 1) await reclaimer.makeRoom();
  expect(set.copy.snapshots).toEqual(['1-2-0', '1-4-0']);
});

test.each([
  [{ isDegraded: true }, []],
  [{ standbys: ['b', 'c'] }, [[new Map()]]],
  [{ epoch: 2 }, [[new Map()]]],
])("a write withdraws the fence's tokens only if others could take over: %o", async (change, calls) => {
  const platform = {
    members: { self: () => ({ aid: 'a' }) },
    state: { file: () => ({ isInUse: false }) },
    runDirectory: '/run/robonet',
    workloads: { services: { hasSystemd: () => true } },
  };
  const value = { id: '1', holder: 'a', standbys: ['b'], epoch: 1, waitMs: 0 };
  const sets = { local: new Map([['db', { value, revision: 1 }]]) };
  const set = new LocalSet({ platform, sets, leases: { read: vi.fn() } }, 'db', '1');
  Object.assign(set, { delegate: vi.fn(), applyLease: vi.fn(), swap: () => Promise.reject(new Error('no response')) });
  await expect(set.write((record) => ({ ...record, ...change }))).rejects.toThrow('no response');
  expect(set.delegate.mock.calls).toEqual(calls);
});

test.each([
  ['sensor@a', {}, false],
  ['sensor@a', { standbys: ['b'] }, true],
  ['sensor@a', { isPinned: false }, true],
  ['db', {}, true],
])('an update of %s with %j needs a quorum: %s', async (service, change, needsQuorum) => {
  const platform = {
    members: { self: () => ({ aid: 'a' }) },
    state: { file: () => ({ writeJson: vi.fn() }) },
    runDirectory: '/run/robonet',
  };
  const record = { id: '1', holder: 'a', epoch: 1, base: null, waitMs: 0, isPinned: true, standbys: [] };
  const entry = { revision: 1, value: { ...record, volumes: { data: 'replicated' }, ...change } };
  const set = new LocalSet({ platform, sets: { local: new Map([[service, entry]]) } }, service, '1');
  set.lease.onWritten(entry, 0);
  set.write = vi.fn();
  await set.edit((before) => ({ ...before, version: 'new' }));
  expect([set.write.mock.calls.length, set.record.version]).toEqual(needsQuorum ? [1, undefined] : [0, 'new']);
});
