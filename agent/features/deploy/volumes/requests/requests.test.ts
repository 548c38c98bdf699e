import { expect, test, vi } from 'vitest';
import { HOUR } from '#core/time/time.ts';
import { Removals } from './removals.ts';
import { Requests } from './requests.ts';
import { REPLICATION_SKILL } from '../public/support.ts';

const NOW = 100_000;

/** `a` holds two volumes of `db`, and `b` and `c` are its standbys. `sent` lists the requests that change data. */
function setUp({
  offline = [],
  snapshots = {},
  isUsed = true,
  holderWall = NOW,
  logs = 'replicated',
  record = {},
  isLoneMember = false,
} = {}) {
  const value = {
    id: '0123456789ab',
    epoch: 1,
    holder: 'a',
    standbys: ['b', 'c'],
    volumes: { data: 'replicated', logs },
    ...record,
  };
  const entry = { key: 'db', value, revision: 7 };
  const nodes = ['a', 'b', 'c'].map((aid) => ({ aid, name: aid, capabilities: { skills: [REPLICATION_SKILL] } }));
  const sent = [];
  const peers = {
    rpc: { call: async (node, method) => sent.push(`${method} ${node}`) },
    streams: {
      async *open(node, method) {
        sent.push(`${method} ${node}`);
        yield 'done';
      },
    },
  };
  const parts = {
    platform: {
      as: () => peers,
      members: {
        list: () => nodes,
        online: () => nodes.filter(({ aid }) => !offline.includes(aid)),
        find: (name) => nodes.find((node) => node.name === name),
      },
      node: { credentials: { findRemoved: (name) => ({ name }) } },
      rpc: { call: async (node) => ({ snapshots: snapshots[node] ?? ['1-1-10'], failure: null, wall: holderWall }) },
      store: { at: () => ({ local: new Map() }), requestApproval: async () => ({ request: sent.push('approval') }) },
      clock: { now: () => ({ wall: NOW }) },
      authority: { record: vi.fn(), isLoneMember: () => isLoneMember },
    },
    sets: { list: vi.fn(), get: () => entry, local: { get: () => entry, list: () => ({ entries: [entry] }) } },
    copyAges: new Map(),
    plans: new Map([
      ['db', { use: isUsed ? 'running' : 'removed', candidates: ['a', 'b', 'c'], volumes: { data: {} } }],
    ]),
  };
  const handlers = [new Requests(parts, {}), new Removals(parts)];
  const request = (method, input) => handlers.find((each) => method in each)[method](input);
  return { request, sent, rpc: parts.platform.rpc, sets: parts.sets };
}

const move = { volume: 'db', to: 'b' };
const lossyMove = { ...move, acceptLoss: true };
const restore = { volume: 'db', at: NOW };
const remove = { volume: 'db' };

test.each([
  ['move', move, {}, 'volumes.hand-over a'],
  ['move', lossyMove, { offline: ['a'] }, 'volumes.take-over b'],
  ['restore', restore, {}, 'volumes.roll-back a'],
  ['remove', remove, { isUsed: false }, 'approval'],
  ['remove', { volume: 'db/logs' }, {}, 'approval'],
  ['removeSnapshot', { volume: 'db', snapshot: '1-1-10' }, { snapshots: { a: ['1-2-20'] } }, 'approval'],
  ['setRetention', { volume: 'db', daily: 1 }, {}, 'approval'],
  ['restore', { volume: 'db', snapshot: '1-1-10' }, { snapshots: { a: ['1-2-20'] } }, 'volumes.roll-back a'],
])('%s %j is passed on, but not in a dry run', async (method, input, situation, expected) => {
  const { request, sent } = setUp(situation);
  await request(method, { ...input, dryRun: true });
  expect(sent).toEqual([]);
  await request(method, input);
  expect(sent).toEqual([expected]);
});

test.each([
  ['move', move],
  ['restore', restore],
  ['import', { volume: 'db/data' }],
])('a member without a key cannot %s unless the holder keeps an undo point', async (method, input) => {
  const { request, sent, rpc } = setUp({ isLoneMember: true });
  const { call } = rpc;
  rpc.call = (node, name) => (name === 'volumes.edit-undo-points' ? Promise.reject(new Error('full')) : call(node));
  await expect(request(method, input)).rejects.toThrow('cannot be kept for an undo');
  expect(sent).toEqual([]);
});

test.each([
  ['move', 'with a loss that was not accepted', move, { offline: ['a'] }, 'lacks any changes after'],
  ['move', 'to an older copy', lossyMove, { offline: ['a'], snapshots: { c: ['1-2-20'] } }, 'c has a newer copy'],
  ['move', 'with a local volume', move, { logs: 'local' }, 'db is pinned'],
  ['restore', 'one of two volumes', { ...restore, volume: 'db/data' }, {}, 'are restored together'],
  ['restore', "by time if the holder's clock differs", restore, { holderWall: NOW + HOUR }, 'the clocks of a'],
  ['remove', 'one volume in use', { volume: 'db/data' }, {}, 'service db uses data'],
  ['remove', 'a volume during an update', { volume: 'db/logs' }, { record: { trial: {} } }, 'is being updated'],
  ['removeSnapshot', 'for the newest', { volume: 'db', snapshot: '1-1-10' }, {}, 'is the newest'],
  ['setRetention', 'beyond the limit', { volume: 'db', daily: 300 }, {}, 'more than 300'],
  ['import', 'to a holder that has left', { volume: 'db/data' }, { record: { holder: 'gone' } }, 'no longer a member'],
  ['remove', 'volumes in use', remove, {}, 'service db uses them'],
])('a request to %s %s is refused', async (method, _, input, situation, message) => {
  const { request, sent } = setUp(situation);
  await expect(request(method, input)).rejects.toThrow(message);
  expect(sent).toEqual([]);
});

test("a restore by time never chooses what a former holder wrote after the new holder's copy", async () => {
  const snapshots = { a: ['1-1-10', '2-1-50'], b: ['1-1-10', '1-2-20', '1-3-20-unreplicated', '2-1-50'] };
  const { request } = setUp({ snapshots, record: { epoch: 2, forks: [{ epoch: 2, base: '1-1-10' }] } });
  expect(await request('restore', { volume: 'db', at: 30_000 })).toMatchObject({ snapshot: '1-1-10' });
});

test.each([
  ['a failover', { snapshot: '1-1-10' }],
  ['a forced takeover', { until: 25_000 }],
])('restoring the unreplicated changes of %s withdraws only their loss', async (_, fields) => {
  const loss = { node: 'b', since: 40_000, maxMs: 1, snapshot: '3-1-40' };
  const { request, sets } = setUp({
    snapshots: { b: ['1-2-20', '1-3-20-unreplicated'] },
    record: {
      epoch: 4,
      loss,
      earlierLosses: [{ node: 'b', since: 10_000, maxMs: 15_000, ...fields }],
    },
  });
  const transact = vi.fn(() => ({ succeeded: true }));
  sets.as = () => ({ transact });
  await request('restore', { volume: 'db', snapshot: '1-2-20' });
  await request('restore', {
    volume: 'db',
    snapshot: '1-3-20-unreplicated',
    dryRun: true,
  });
  expect(transact).not.toHaveBeenCalled();
  await request('restore', { volume: 'db', snapshot: '1-3-20-unreplicated' });
  expect(transact.mock.lastCall[0].writes[0].value).toMatchObject({
    loss,
    earlierLosses: [],
  });
});

test('a withdrawn loss can be dismissed, also while the successor waits', async () => {
  const dismiss = (record) => setUp({ record: { loss: null, ...record } }).request('dismiss', { volume: 'db' });
  for (const record of [{ forks: [{ epoch: 2, base: '1-1-10' }] }, { waitMs: 12_000 }])
    expect(await dismiss(record)).toEqual({ service: 'db' });
  await expect(dismiss({ waitMs: 0 })).rejects.toThrow('no loss is reported');
});
