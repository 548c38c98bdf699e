import { expect, test, vi } from 'vitest';
import { Lease } from '../lease/lease.ts';
import { Standby } from './standby.ts';

/** The standby `b` of the holder `a` in epoch 2. */
function standbyOf(
  changes = {},
  {
    members = ['a', 'b', 'c'],
    snapshots = ['2-1-10'],
    freeBytes = 1_000,
    hasFailed = true,
    awaitingDevice = ['b'],
  } = {},
) {
  const record = {
    epoch: 2,
    holder: 'a',
    standbys: ['b', 'c'],
    base: null,
    waitMs: 0,
    isPinned: false,
    isPaused: false,
    isDegraded: false,
    loss: null,
    volumes: { data: 'replicated' },
    ...changes,
  };
  const entry = { value: record, revision: 7 };
  const swap = vi.fn();
  const issue = vi.fn();
  const receive = async (snapshot, stream, confirm) => {
    await Array.fromAsync(stream);
    confirm();
    snapshots.push(snapshot);
  };
  const set = {
    service: 'db',
    self: 'b',
    damage: [],
    record,
    entry,
    read: async () => entry,
    swap,
    guard: { confirm: vi.fn() },
    recheckDamage: vi.fn(),
    parts: {
      platform: {
        members: {
          list: () => members.map((aid) => ({ aid, name: aid })),
          hasFailed: () => hasFailed,
          self: () => ({ name: 'b' }),
        },
        clock: { now: () => ({ wall: 60_000 }) },
        node: { record: vi.fn(), credentials: { findRemoved: () => undefined } },
      },
      sets: { local: new Map([['db', entry]]) },
      promises: { issue },
      plans: new Map([['db', { candidates: ['b'], devices: ['stick'], awaitingDevice }]]),
      pool: {
        budget: { windowMs: () => 2_000, charge: vi.fn() },
        measure: async () => ({ freeBytes, reserveBytes: 100 }),
      },
    },
    lease: {
      beforeTakeover: () => 0,
      promiseToFence: Lease.prototype.promiseToFence,
      promise: (own, _, revision) => own.revision === revision,
    },
    copy: { snapshots, logged: [], load: vi.fn(), loadLists: vi.fn(), receive },
    disk: { runExclusive: (work) => work() },
  };
  return { standby: new Standby(set), set, record, snapshots, swap, entry, issue };
}

async function* upload(whileSending = () => undefined) {
  yield Buffer.from('changes');
  whileSending();
}

const next = { epoch: 2, snapshot: '2-2-20', ageMs: 0 };

test("a standby stores the holder's snapshot", async () => {
  const { standby, snapshots } = standbyOf();
  await standby.receiver.receive('a', next, upload());
  expect(snapshots).toEqual(['2-1-10', '2-2-20']);
});

test.each([
  ['from another standby', 'c', next, {}],
  ['that the holder sent in an earlier epoch', 'a', { ...next, epoch: 1 }, {}],
  ['that the holder sent in an epoch that is not in the record', 'a', { ...next, epoch: 3 }, {}],
  ['that was taken in another epoch', 'a', { ...next, snapshot: '1-9-20' }, {}],
  ['of unreplicated changes', 'a', { ...next, snapshot: '2-2-20-unreplicated' }, {}],
  ['once it is no standby', 'a', next, { standbys: ['c'] }],
])('a node refuses a snapshot %s', async (_, from, request, changes) => {
  const { standby, snapshots } = standbyOf(changes);
  await expect(standby.receiver.receive(from, request, upload())).rejects.toThrow(
    `b takes no snapshots of db from ${from}`,
  );
  expect(snapshots).toEqual(['2-1-10']);
});

test('a standby drops a snapshot whose sender is replaced during the transfer', async () => {
  const { standby, record, snapshots } = standbyOf();
  const replaced = upload(() => Object.assign(record, { holder: 'c', epoch: 3 }));
  await expect(standby.receiver.receive('a', next, replaced)).rejects.toThrow('takes no snapshots');
  expect(snapshots).toEqual(['2-1-10']);
});

test("a refused sender does not interrupt the holder's transfer", async () => {
  const { standby, snapshots } = standbyOf();
  const transfer = standby.receiver.receive('a', next, upload());
  await expect(standby.receiver.receive('c', next, upload())).rejects.toThrow('takes no snapshots');
  await transfer;
  expect(snapshots).toEqual(['2-1-10', '2-2-20']);
});

test.each([
  ['a standby without a pool', ['b'], false, 1],
  ['another node with a pool', ['c'], true, 1],
  ['another node without a pool', ['c'], false, 0],
])('only a standby creates a pool to load its copy: %s', async (_, standbys, exists, loads) => {
  const { standby, set } = standbyOf({ standbys }, { snapshots: [] });
  set.parts.pool.exists = exists;
  set.retireLives = vi.fn();
  set.copy.loadLists.mockResolvedValue(undefined);
  await standby.receiver.round();
  expect(set.copy.loadLists).toHaveBeenCalledTimes(loads);
});

test('a standby keeps the reserve of its disk free', async () => {
  const { standby, snapshots } = standbyOf({}, { freeBytes: 99 });
  await expect(standby.receiver.receive('a', next, upload())).rejects.toThrow(/b has only .* free/);
  expect(snapshots).toEqual(['2-1-10']);
});

test.each([
  ['a pinned volume', { isPinned: true }, {}, 'db is pinned to a'],
  ['a volume that has just moved', { holder: 'c', epoch: 3 }, {}, 'have just moved to c'],
  ['without a snapshot', {}, { snapshots: [] }, 'b has no copy'],
  ['once it is no standby', { standbys: ['c'] }, {}, 'b has no copy'],
])('a node does not take over %s', async (_, changes, options, message) => {
  const { standby, swap } = standbyOf(changes, options);
  await expect(standby.takeOver(2)).rejects.toThrow(message);
  expect(swap).not.toHaveBeenCalled();
});

test.each([
  ['nothing changes', () => undefined, 1],
  ['the holder writes the record', ({ entry }) => Object.assign(entry, { revision: 8 }), 0],
  ['its disk recovers', ({ standby }) => standby.renew('a', { epoch: 2, revision: 7, isBroken: false }), 0],
  ['the copy turns out to be damaged', ({ set }) => set.damage.push('./file'), 0],
])('an automatic takeover is decided again after loading the copy, while %s', async (_, change, swaps) => {
  const staged = standbyOf({ standbys: ['b'], completeStandbys: ['b'] });
  const { standby, set, swap } = staged;
  const nodes = ['a', 'b'].map((aid) => ({ aid, name: aid }));
  Object.assign(set.parts.platform.members, { list: () => nodes, online: () => nodes });
  Object.assign(set.parts.platform, { signal: {}, rpc: { call: async () => standby.receiver.report() } });
  Object.assign(set.parts, { leases: {}, plans: new Map([['db', { use: 'running', layout: { successors: ['b'] } }]]) });
  Object.assign(set.lease, { isCurrent: true, silenceMs: () => 0 });
  set.copy.load.mockImplementation(() => change(staged));
  standby.renew('a', { epoch: 2, revision: 7, newest: '2-1-10', ageMs: 0, isBroken: true });
  await standby.step();
  expect(swap).toHaveBeenCalledTimes(swaps);
});

test.each([true, undefined])(
  'a loss counts as unsynced only if the holder holds all syncs: %s',
  async (holdsAllSyncs) => {
    const { standby, set, swap } = standbyOf({ standbys: ['b'], completeStandbys: ['b'] });
    Object.assign(set.parts.platform.members, { online: () => [{ aid: 'b' }] });
    Object.assign(set.parts.platform, { signal: {}, rpc: { call: async () => standby.receiver.report() } });
    Object.assign(set.parts, {
      leases: {},
      plans: new Map([['db', { use: 'running', mountsFile: true, layout: { successors: ['b'] } }]]),
    });
    Object.assign(set.lease, { isCurrent: true, silenceMs: () => 12_000 });
    standby.renew('a', { epoch: 2, revision: 7, newest: '2-1-10', ageMs: 12_000, isBroken: false, holdsAllSyncs });
    await standby.step();
    expect(swap.mock.calls[0][1].loss.isUnsynced).toBe(holdsAllSyncs);
    expect(swap.mock.calls[0][1].loss.mayLackFilesBeside).toBe(holdsAllSyncs ? undefined : true);
  },
);

test.each([
  ['a', undefined],
  ['c', true],
])('a loss counts as unsynced only if the live folders are not on the holder: %s', async (folderNode, isUnsynced) => {
  const { standby, set, swap } = standbyOf({ standbys: ['b'], completeStandbys: ['b'] });
  Object.assign(set.parts.platform.members, { online: () => [{ aid: 'b' }] });
  Object.assign(set.parts.platform, { signal: {}, rpc: { call: async () => standby.receiver.report() } });
  const plan = { use: 'running', folderNode, layout: { successors: ['b'] } };
  Object.assign(set.parts, { leases: {}, plans: new Map([['db', plan]]) });
  Object.assign(set.lease, { isCurrent: true, silenceMs: () => 12_000 });
  standby.renew('a', { epoch: 2, revision: 7, newest: '2-1-10', ageMs: 12_000, isBroken: false, holdsAllSyncs: true });
  await standby.step();
  expect(swap.mock.calls[0][1].loss.isUnsynced).toBe(isUnsynced);
});

test.each([true, undefined])(
  'a takeover records whether files beside a mounted file may be lost: %s',
  async (mountsFile) => {
    const { standby, set, swap } = standbyOf();
    Object.assign(set.parts.plans.get('db'), { mountsFile });
    await standby.takeOver(2);
    expect(swap.mock.calls[0][1].loss.mayLackFilesBeside).toBe(mountsFile);
  },
);

test('a complete standby whose takeover may still take effect confirms no further snapshot', async () => {
  const { standby, swap, entry } = standbyOf({ completeStandbys: ['b'] });
  swap.mockRejectedValueOnce(new Error('timed out'));
  await expect(standby.takeOver(2)).rejects.toThrow('timed out');
  await expect(standby.receiver.receive('a', next, upload())).rejects.toThrow('takes no snapshots');
  entry.revision += 1;
  await standby.receiver.receive('a', next, upload());
});

test.each([
  ['it is complete', { completeStandbys: ['b'] }, 19_000, 1],
  ['the holder went on writing for too long', { completeStandbys: ['b'] }, 21_000, 0],
  ['the record has no list', {}, 0, 0],
  ['the service accepts a loss', { policy: { acceptsLoss: true } }, 40_000, 1],
])('whether a standby takes over from a silent holder if %s', async (_, changes, lagMs, swaps) => {
  const { standby, set, swap } = standbyOf({ standbys: ['b'], ...changes });
  const silenceMs = 12_000;
  Object.assign(set.parts.platform.members, { online: () => [{ aid: 'b' }] });
  Object.assign(set.parts.platform, { signal: {}, rpc: { call: async () => standby.receiver.report() } });
  Object.assign(set.parts, { leases: {}, plans: new Map([['db', { use: 'running', layout: { successors: ['b'] } }]]) });
  Object.assign(set.lease, { isCurrent: true, silenceMs: () => silenceMs });
  standby.renew('a', { epoch: 2, revision: 7, newest: '2-1-10', ageMs: lagMs + silenceMs, isBroken: false });
  await standby.step();
  expect(swap).toHaveBeenCalledTimes(swaps);
});

test('a standby takes over a pinned volume once its holder is no member', async () => {
  const { standby, swap } = standbyOf({ isPinned: true }, { members: ['b', 'c'] });
  await standby.takeOver(2);
  expect(swap.mock.calls).toMatchObject([[7, { holder: 'b', epoch: 1_002, base: '2-1-10', isPinned: false }]]);
});

test("the owner's word overrides a pin only if the holder is down and every volume has a copy", async () => {
  const takeOver = (changes, options) => standbyOf({ isPinned: true, ...changes }, options).standby.takeOver(2, true);
  await expect(takeOver({}, { hasFailed: false })).rejects.toThrow('may still be running');
  await expect(takeOver({ volumes: { media: 'local' } })).rejects.toThrow('is pinned');
  expect(await takeOver({})).toBe(10_000);
});

test('a standby sends its snapshots to no node but the holder', () => {
  const { receiver } = standbyOf().standby;
  expect(() => receiver.send('c', '2-1-10')).toThrow('c does not hold');
  expect(() => receiver.send('d', '1-1-10-unreplicated')).toThrow('does not hold');
});

test('the owner confirms a move without switching the holder off only if another node has its unique device', async () => {
  const bound = { isPinned: true, devices: ['stick'] };
  const moved = { awaitingDevice: [] };
  await expect(standbyOf(bound).standby.takeOver(2)).rejects.toThrow('may still be running');
  await expect(standbyOf({ isPinned: true }, moved).standby.takeOver(2)).rejects.toThrow('may still be running');
  const { standby, swap } = standbyOf(bound, moved);
  await standby.takeOver(2);
  expect(swap).toHaveBeenCalledWith(7, expect.objectContaining({ holder: 'b', unawareHolders: ['a'] }));
});

test.each([
  [{ isDegraded: true }, true],
  [{ standbys: ['b', 'd'] }, false],
  [{ epoch: 3 }, false],
])("a standby answers the holder's fence after the change %o: %s", (change, isPromised) => {
  const { standby, record, entry, issue } = standbyOf();
  standby.renew('a', { epoch: 2, revision: 7 });
  Object.assign(entry, { value: { ...record, ...change }, revision: 8 });
  const [, , promise] = issue.mock.lastCall;
  expect(promise()).toBe(isPromised);
});
