import { expect, test, vi } from 'vitest';
import { Scheduler } from './scheduler.ts';
import { versionOf } from '../public/versions.ts';

const spec = { command: ['postgres'], replicas: 1, needs: '', on: [], env: {}, secrets: {}, volumes: { data: {} } };
const version = versionOf(spec);

/** The nodes with a replica of `db` after one round. Without a holder, the layout prefers `a`. */
async function placed({ holder, runsOn = [], offline = [], refusal = null, revocation = null }) {
  const members = ['a', 'b', 'c'].map((aid, index) => ({
    aid,
    self: index === 0,
    leader: index === 0,
    liveness: offline.includes(aid) ? 'down' : 'up',
    capabilities: {},
  }));
  let placement = {
    replicas: runsOn.map((node) => ({ node, version })),
    versions: { [version]: spec },
    authors: {},
    proven: [],
    isProvisional: false,
    failed: [],
    dismissed: [],
  };
  const transact = async ({ writes }) => {
    placement = writes[0].value;
    return { succeeded: true };
  };
  const scheduler = new Scheduler({
    platform: {
      members: {
        list: () => [],
        online: () => members.filter(({ liveness }) => liveness === 'up'),
        hasFailed: () => true,
      },
      store: { transact },
      node: { record: vi.fn(), ownStatus: () => ({}) },
    },
    records: {
      all: () => [{ key: 'db', value: { spec }, revision: 1 }],
      placements: { local: { get: () => undefined, list: () => ({ entries: [] }) } },
      placementOf: () => placement,
      hasFolder: () => false,
      deploymentsOf: () => ({}),
      keyOf: () => undefined,
      definitions: { local: new Map([['db', { revision: 1 }]]) },
      deployments: { local: new Map() },
    },
    nodes: {
      find: (id) => members.find(({ aid }) => aid === id),
      nameOf: (id) => id,
      isOnline: (id) => !offline.includes(id),
      obstacles: ({ aid }) => (offline.includes(aid) ? ['offline'] : []),
      prohibitions: () => [],
      reports: () => async () => ({ refusal: null, replicas: [] }),
    },
    layouts: { current: () => ({}), replicaOrderOf: () => ['a', 'b', 'c'], groupOf: () => undefined },
    permissions: {
      addMissingMarks: vi.fn(),
      withdrawFallback: () => [],
      refusal: () => refusal,
      revocation: () => revocation,
    },
    volumes: { connect: vi.fn(), holderOf: () => holder && { node: holder, canMove: true } },
  });
  await scheduler.round();
  return placement.replicas.map(({ node }) => node);
}

test("a new replica goes to its volumes' holder, also if another node is preferred", async () => {
  expect(await placed({})).toEqual(['a']);
  expect(await placed({ holder: 'c' })).toEqual(['c']);
});

test('no replica starts elsewhere while the holder is offline', async () => {
  expect(await placed({ holder: 'c', offline: ['c'] })).toEqual([]);
});

test('a replica stays on the holder, and follows the volumes to a new one before it is healthy', async () => {
  expect(await placed({ holder: 'b', runsOn: ['b'] })).toEqual(['b']);
  expect(await placed({ holder: 'c', runsOn: ['b'] })).toEqual(['c']);
});

test('a replica leaves a former holder also if the new one is offline', async () => {
  expect(await placed({ holder: 'c', runsOn: ['b'], offline: ['c'] })).toEqual([]);
});

test('a service that may not start gets no new replica, and loses a running one only when its rights are revoked', async () => {
  const refusal = 'it needs an approval';
  expect(await placed({ refusal })).toEqual([]);
  expect(await placed({ refusal, runsOn: ['b'] })).toEqual(['b']);
  expect(await placed({ refusal, revocation: refusal, runsOn: ['b'] })).toEqual([]);
});
