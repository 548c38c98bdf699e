import { describe, expect, test, vi } from 'vitest';
import { stub } from '#test/kit/stub.ts';
import { importAll } from '../import-request.ts';
import { requireOnlySet } from '../sets/node-set-holders.ts';
import { REPLICATION_SKILL } from '../public/support.ts';
import { Fault } from '#core/errors/fault.ts';
import { planTakeover } from '../public/takeover-plan.ts';
import { Removals } from './removals.ts';
import { Requests } from './requests.ts';
import { spaceMethods } from '../space/space-requests.ts';
import { takeOverFrom } from '../takeover/takeover.ts';
import { find, whyNoFailover, whyPinned } from '../sets/views.ts';

const NOW = 1_000_000;
const RECORD = { id: '1', epoch: 1, holder: 'a', standbys: ['b'], waitMs: 0, volumes: { data: 'replicated' } };
const LOCAL = { volumes: { data: 'local' }, standbys: [] };
const TWO = { volumes: { data: 'replicated', logs: 'replicated' } };

/** Each of `sets` is held by `a`, with the standby `b`. `sent` has the requests that change data. */
function partsWith({
  sets = { db: {} },
  offline = [],
  plain = [],
  unknown = [],
  plan = {},
  snapshots = ['1-1-10'],
} = {}) {
  const sent = [];
  const entries = Object.entries(sets).map(([key, fields]) => ({ key, value: { ...RECORD, ...fields }, revision: 1 }));
  const get = (name) => entries.find(({ key }) => key === name);
  const nodes = ['a', 'b', 'c'].map((aid) => ({
    ...{ aid, name: aid, address: null, voter: true, liveness: offline.includes(aid) ? 'stopped' : 'up' },
    capabilities: unknown.includes(aid) ? null : { skills: plain.includes(aid) ? [] : [REPLICATION_SKILL] },
  }));
  const send = (node, method) => [sent.push(`${method} ${node}`)];
  const platform = stub({
    as: () => ({ rpc: { call: async (node, method) => send(node, method) }, streams: { open: send } }),
    members: stub({
      list: () => nodes,
      online: () => nodes.filter(({ liveness }) => liveness === 'up'),
      find: (name) => nodes.find((node) => node.name === name),
    }),
    node: stub({ ownStatus: () => ({ mesh: { quorum: 2 } }) }),
    rpc: { call: async () => ({ snapshots, failure: null, wall: NOW, ageMs: 0 }) },
    store: { at: () => ({ local: new Map() }), requestApproval: async () => ({ request: sent.push('approval') }) },
    clock: { now: () => ({ wall: NOW }) },
  });
  const list = (prefix) => ({ entries: entries.filter(({ key }) => key.startsWith(prefix)) });
  const plans = new Map(
    entries.map(({ key }) => [key, { candidates: ['a', 'b', 'c'], volumes: { data: {} }, ...plan }]),
  );
  return {
    parts: {
      platform,
      plans,
      copyAges: new Map(),
      sets: { list: vi.fn(), as: () => ({ transact: async () => ({ succeeded: true }) }), get, local: { get, list } },
    },
    sent,
  };
}

const db = (fields) => ({ sets: { db: fields } });
const move = { volume: 'db', to: 'b' };

test.each([
  ['move', "a node's own volumes", { volume: 'db@a', to: 'b' }, { sets: { 'db@a': {} } }, 'belongs to a'],
  ['move', 'to an offline node', move, { offline: ['b'] }, 'b is offline'],
  ['move', 'to a node that has just connected', move, { unknown: ['b'] }, 'b has not reported'],
  ['move', 'to a node without btrfs', move, { plain: ['b'] }, 'b lacks btrfs-progs'],
  ['move', 'to a node that cannot run it', move, { plan: { candidates: ['a'] } }, 'b cannot run db'],
  ['move', 'to a node without its device', move, { plan: { awaitingDevice: ['b'] } }, 'b lacks a device'],
  ['move', 'to a stale copy', { ...move, to: 'c', acceptLoss: true }, { offline: ['a'] }, 'c has no copy'],
  ['move', 'with an unaccepted loss', move, { offline: ['a'] }, 'changes after'],
  ['restore', 'without a time', { volume: 'db' }, { snapshots: ['1-1-0'] }, 'name a time or a snapshot'],
  ['restore', 'to two times', { volume: 'db', at: NOW, snapshot: '1-1-10' }, {}, 'name a time or a snapshot'],
  ['restore', 'a local volume', { volume: 'db', at: NOW }, db(LOCAL), 'is local'],
  ['restore', 'on an offline holder', { volume: 'db', snapshot: '1-1-10' }, { offline: ['a'] }, 'is offline'],
  [
    'restore',
    'by wrong dates',
    { volume: 'db', at: 200_000 },
    { snapshots: ['1-1-900', '1-2-100'] },
    'a clock was wrong',
  ],
  ['import', 'on another node', { volume: 'db/data', on: 'b' }, {}, 'the volumes of db are on a'],
  ['import', 'into one of two volumes', { volume: 'db' }, db(TWO), 'name one volume'],
  ['checkpoint', 'a local volume', { volume: 'db' }, db(LOCAL), 'is local'],
  ['export', 'two times', { volume: 'db', at: NOW, snapshot: '1-1-10' }, {}, 'not both'],
  ['export', 'a file of a local volume', { volume: 'db', path: 'file', dryRun: true }, db(LOCAL), 'is local'],
  ['dismiss', 'a loss that was not reported', { volume: 'db' }, db({ loss: null }), 'no loss is reported'],
  ['remove', 'from an offline holder', { volume: 'db/logs' }, { ...db(TWO), offline: ['a'] }, 'is offline'],
])('a request to %s %s is refused', async (method, _, input, situation, message) => {
  const { parts, sent } = partsWith(situation);
  const result = [new Requests(parts, { principal: {} }), new Removals(parts)]
    .find((each) => method in each)
    [method](input);
  await expect(method === 'export' ? Array.fromAsync(result) : result).rejects.toThrow(message);
  expect(sent).toEqual([]);
});

test('a file is not deleted from a volume that was not named', async () => {
  const { parts, sent } = partsWith(db(TWO));
  await expect(spaceMethods(parts)['volumes.delete-file']({ volume: 'db', path: 'file' }, {})).rejects.toThrow(
    'several',
  );
  expect(sent).toEqual([]);
});

test("an import does not move an offline node's own volumes to another node", async () => {
  const { parts, sent } = partsWith({ sets: { 'db@a': {} }, offline: ['a'] });
  const request = { service: 'db@a', volumes: [{ name: 'data' }], dryRun: true };
  await expect(importAll(parts, request, {})).rejects.toThrow('a is offline');
  expect(sent).toEqual([]);
});

test.each([
  ['data', 'several services have a volume'],
  ['mail', "there is no volume 'mail'"],
  ['agent', 'each node has its own volumes'],
])('the reference %s names no single set of volumes', (reference, message) => {
  expect(() => find(partsWith({ sets: { db: {}, wiki: {}, 'agent@a': {} } }).parts, reference)).toThrow(message);
});

test('a node gets no second set of volumes of a service', () => {
  const { parts } = partsWith({ sets: { 'db@a': {} } });
  expect(() => requireOnlySet(parts, 'db@b', 'b')).not.toThrow();
  expect(() => requireOnlySet(parts, 'db@b', 'a')).toThrow('already has the volumes db@a');
  expect(() => requireOnlySet(parts, 'db', 'b')).toThrow('already has the volumes db@a');
});

test('the owner is told whether a service would fail over, and why not', async () => {
  expect(await whyNoFailover(partsWith({ sets: { db: { completeStandbys: ['b'] } } }).parts, 'db')).toBeNull();
  expect(await whyNoFailover(partsWith().parts, 'db')).toContain('everything that it has saved');
  expect(await whyNoFailover(partsWith({ offline: ['c'] }).parts, 'db')).toContain('too few voters');
  const { parts } = partsWith({ plan: { volumes: { data: { copies: 1 } } } });
  expect(whyPinned(parts, 'db', { ...RECORD, ...LOCAL })).toBe('its volume data is set to have no copies');
});

describe('a takeover', () => {
  test('moves only the shared volumes of the node that is off', async () => {
    const sets = { db: {}, other: { holder: 'c' }, empty: { volumes: {} }, 'agent@a': {} };
    const { parts, sent } = partsWith({ sets, offline: ['a'] });
    const local = parts.sets.local
      .list('')
      .entries.map(({ key, value }) => ({ service: key, record: value, self: 'b' }));
    const { moved } = await takeOverFrom(parts, local, { node: 'a', dryRun: false }, {});
    expect([moved.map(({ service }) => service), sent]).toEqual([['db'], ['volumes.take-over b']]);
  });

  test.each([
    [
      'from afar',
      new Fault('RN-MESH-131', 'it works only on the node itself'),
      'b',
      'only a node itself can repair that',
    ],
    ['after another failure, which it reports', new Error('the agent has stopped'), 'b', 'the agent has stopped'],
    ['on a node with an older log', null, 'c', 'c has a newer log'],
  ])('does not repair the quorum %s', async (_, failure, newest, message) => {
    const nodes = [{ aid: 'a', name: 'a', voter: true, liveness: 'down' }];
    const responses = {
      status: { nodes, self: { name: 'b' }, mesh: { quorum: 1 } },
      'volumes.take-over-from': { moved: [], resumed: [] },
      'repair-quorum': { heir: 'b', survivors: [{ name: newest }], lost: ['a'], stopped: [] },
    };
    const call = async (method) => {
      if (method === 'repair-quorum' && failure !== null) throw failure;
      return responses[method];
    };
    await expect(planTakeover({ call }, 'a')).rejects.toThrow(message);
  });
});
