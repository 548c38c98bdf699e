import { expect, test } from 'vitest';
import { REPLICATION_SKILL } from '../public/support.ts';
import { holdingsOn, Problems } from './problems.ts';

/** This node, `a`, holds the volume of `db`, and `b` is its standby. */
function setUp(reportOfStandby) {
  const nodes = ['a', 'b'].map((aid) => ({ aid, name: aid, capabilities: { skills: [REPLICATION_SKILL] } }));
  const parts = {
    platform: {
      store: { raw: { local: new Map() } },
      restoreAdvice: () => ({ next: 'restore its backup' }),
      members: { self: () => nodes[0], list: () => nodes, online: () => nodes },
      rpc: { call: async () => reportOfStandby },
    },
    sets: { local: { list: () => ({ entries: [] }) } },
    pool: {},
    copyAges: new Map(),
    plans: new Map([['db', { candidates: ['a', 'b'] }]]),
  };
  const set = {
    service: 'db',
    record: { holder: 'a', standbys: ['b'], volumes: { data: 'replicated' }, loss: null },
    currentPath: '/pool/db',
    damage: [],
    guard: { supersededBy: () => undefined, awaited: () => [] },
    lease: {},
  };
  const holder = { replicator: { statusOf: () => undefined } };
  return { set, problems: new Problems(parts, { all: () => [{ set, holder }] }) };
}

test.each([
  ['up', 0],
  ['down', 1],
])('a standby whose holder is %s has %i only copies', (liveness, count) => {
  const nodes = [
    { aid: 'a', liveness },
    { aid: 'b', liveness: 'up' },
  ];
  const members = {
    list: () => nodes,
    get: (aid) => nodes.find((node) => node.aid === aid),
    online: () => nodes.filter((node) => node.liveness === 'up'),
  };
  const entries = [{ key: 'db', value: setUp({}).set.record }];
  expect(holdingsOn({ platform: { members }, sets: { local: { list: () => ({ entries }) } } }, 'b')).toHaveLength(
    count,
  );
});

test.each([
  ['an intact', { snapshots: ['1-1-10'] }, 'robonet volume move db --to b'],
  ['a damaged', { snapshots: ['1-1-10'], damage: '"data/x" cannot be read' }, 'restore its backup'],
])('damage is reported at once, and its cure waits for %s standby', async (_state, report, advice) => {
  const { set, problems } = setUp(report);
  await problems.compareCopies();
  set.damage = ['data/notes'];
  expect(problems.list()).toMatchObject([{ severity: 'critical', next: expect.stringContaining('volume show db') }]);
  await problems.compareCopies();
  expect(problems.list()).toMatchObject([{ code: 'VOLUME_DAMAGED', next: expect.stringContaining(advice) }]);
});
