import { afterAll, beforeAll, expect, test } from 'vitest';
import { pack } from '#agent/platform/codec/payload.ts';
import { encodeMutation } from '#mesh/store/codec.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';

let mesh, voter, member;
beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
  [voter, member] = mesh.agents;
});
afterAll(() => mesh.stop());

const put = (key, value, more = {}) => ({ kind: 'put', key, value: pack(value), ...more });
const setting = { scope: 'mesh', key: 'log_level', value: 'debug' };
const configure = put('config/approved/changes/00000001', {
  version: 1,
  id: '',
  at: 0,
  by: '',
  reason: '',
  edits: [setting],
});

async function shown(writes, meanwhile = async () => {}) {
  const { request } = await member.node.store.requestApproval({ writes }, 'restart the printer');
  await meanwhile();
  await voter.node.store.get('store/');
  const view = await eventually(() => voter.client.call('request', { request }));
  for (const words of [['requests'], ['approve', request, '--dry-run']]) {
    const { out } = await voter.robonet(words);
    for (const { text } of view.effects) expect(out).toContain(text);
  }
  await member.client.call('approvals.cancel', { request });
  return view;
}

test('the approver reads every effect, the most dangerous first', async () => {
  const names = ['one', 'two', 'three', 'four', 'five', 'six', 'seven'];
  const { what } = await shown([
    configure,
    ...names.map((name) => ({ kind: 'delete', key: `secrets/approved/${name}` })),
    put(`sentinel/approved/release/${member.node.status().self.aid}`, 'printer'),
  ]);
  expect(what.split('; ')).toEqual([
    "release b from Sentinel's restrictions",
    ...names.map((name) => `revoke the secret ${name}`),
    'set log_level to debug for the mesh',
  ]);
});

test.each([
  ['an unknown key', put('valves/approved/open', true)],
  ['an unknown format', put('secrets/approved/db', 7)],
  ['a value that expires', put('sentinel/approved/mode', 'enforce', { ttlMs: 60_000 })],
  ['a deleted prefix', { kind: 'delete-prefix', prefix: 'secrets/approved/' }],
  ['a setting that passes for compaction', put('config/approved/baseline/mesh log_level', { ...setting, version: 1 })],
])('%s is flagged, without its key', async (_name, write) => {
  const { effects, what } = await shown([configure, write]);
  expect(effects.map(({ danger }) => danger)).toEqual(['unexplained', 'change']);
  expect(what).not.toContain('/');
});

test('a harmless transaction that stands in for the requested one is not shown', async () => {
  const { store } = member.node;
  const { effects } = await shown([put('sentinel/approved/mode', 'off')], async () => {
    const [newest] = store.local.list('store/staged/').entries.toSorted((x, y) => y.revision - x.revision);
    await store.put(newest.key, encodeMutation({ kind: 'transaction', writes: [configure] }));
  });
  expect(effects).toMatchObject([{ danger: 'unexplained' }]);
});
