import { expect, test, vi } from 'vitest';
import { HOUR } from '#core/time/time.ts';
import { Requests } from './requests.ts';
import { REPLICATION_SKILL } from '#agent/lib/volumes/support.ts';

const NOW = 100_000;

/** `a` holds two volumes of `db`, and `b` and `c` are its standbys. `sent` lists the requests that change data. */
function setUp({ offline = [], snapshots = {}, isUsed = true, holderWall = NOW, logs = 'replicated' } = {}) {
  const value = {
    id: '0123456789ab',
    epoch: 1,
    holder: 'a',
    standbys: ['b', 'c'],
    volumes: { data: 'replicated', logs },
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
      rpc: { call: async (node) => ({ snapshots: snapshots[node] ?? ['1-1-10'], failure: null, wall: holderWall }) },
      store: { requestApproval: async () => ({ request: sent.push('approval') }) },
      clock: { now: () => ({ wall: NOW }) },
      authority: { record: vi.fn() },
    },
    sets: { list: vi.fn(), local: { list: () => ({ entries: [entry] }) } },
    demandOf: () => (isUsed ? { candidates: ['a', 'b', 'c'], volumes: {} } : undefined),
  };
  return { requests: new Requests(parts, {}), sent };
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
])('%s %j is passed on, but not in a dry run', async (method, input, situation, expected) => {
  const { requests, sent } = setUp(situation);
  await requests[method]({ ...input, dryRun: true });
  expect(sent).toEqual([]);
  await requests[method](input);
  expect(sent).toEqual([expected]);
});

test.each([
  ['move', 'with a loss that was not accepted', move, { offline: ['a'] }, 'lacks any changes after'],
  ['move', 'to an older copy', lossyMove, { offline: ['a'], snapshots: { c: ['1-2-20'] } }, 'c has a newer copy'],
  ['move', 'with a local volume', move, { logs: 'local' }, 'db is pinned'],
  ['restore', 'one of two volumes', { ...restore, volume: 'db/data' }, {}, 'are restored together'],
  ['restore', "by time if the holder's clock differs", restore, { holderWall: NOW + HOUR }, 'the clocks of a'],
  ['remove', 'one of two volumes', { volume: 'db/data' }, { isUsed: false }, 'are removed together'],
  ['remove', 'volumes in use', remove, {}, 'service db uses them'],
])('a request to %s %s is refused', async (method, _, input, situation, message) => {
  const { requests, sent } = setUp(situation);
  await expect(requests[method](input)).rejects.toThrow(message);
  expect(sent).toEqual([]);
});
