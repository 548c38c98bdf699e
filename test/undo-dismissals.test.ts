/** A member without a key, `b`, hides warnings, and `sentinel undo` shows them again. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { schedule } from '#test/kit/undo-examples.ts';

let mesh, a, b, since;
const read = async (feature, key) => (await b.platform(feature).store.get(key)).value;

async function write(feature, key, value) {
  await a.platform(feature).store.put(key, value);
  await read(feature, key);
}

/** Also checks that a second undo has nothing to do. */
async function undo() {
  const run = async () => {
    const { reports, failures } = await a.client.call('sentinel.undo', { node: 'b', until: since + 1, sinceMs: 1 });
    expect([...failures, ...reports.flatMap(({ skips }) => skips)]).toEqual([]);
    return reports.flatMap(({ changes }) => changes.map(({ action }) => action));
  };
  const actions = await run();
  expect(await run()).toEqual([]);
  return actions;
}

beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
  [a, b] = mesh.agents;
});
beforeEach(() => {
  since = Date.now();
});
afterAll(() => mesh.stop());

test('lost changes return beside a later loss, and the later holder stays', async () => {
  const key = 'trusted/sets/wiki';
  const [first, second] = [1, 2].map((at) => ({ node: 'offline', since: at, maxMs: 1_000 }));
  const flags = { isPinned: true, isPaused: false, isDegraded: false };
  const set = { ...flags, id: 'a'.repeat(12), base: null, standbys: [], waitMs: 0, volumes: { data: 'replicated' } };
  await write('volumes', key, { ...set, epoch: 1, holder: 'first', loss: first });
  await b.client.call('volumes.dismiss', { volume: 'wiki' });
  await write('volumes', key, { ...set, epoch: 2, holder: 'second', loss: second });
  expect(await undo()).toEqual(['show it again']);
  expect(await read('volumes', key)).toMatchObject({
    epoch: 2,
    holder: 'second',
    earlierLosses: [first],
    loss: second,
  });
});

test('data that a service left behind', async () => {
  const key = 'trusted/placements/web';
  const spec = { command: ['sh', '-c', 'echo data >file; sleep 60'], on: ['a'] };
  await a.client.call('services.apply', { name: 'web', spec });
  await eventually(() => read('services', `nodes/${a.node.status().self.aid}/folders`));
  await a.client.call('services.apply', { name: 'web', spec: { ...spec, replicas: 0 } });
  await eventually(() => b.client.call('services.dismiss', { name: 'web', node: 'a' }));
  expect(await undo()).toEqual(['show it again']);
  expect((await read('services', key)).dismissed).toEqual([]);
});

test('the notification of a schedule', async () => {
  const { id } = await a.client.call('schedule-add', schedule(600));
  const [{ key }] = a.platform('workflows').store.local.list('trusted/saved/').entries;
  const told = { since, text: 'shed is hot' };
  await write('workflows', key.replace('saved', 'status'), { last: null, told, event: null });
  expect((await b.client.call('schedule-dismiss', { schedule: id })).told).toBeNull();
  expect(await undo()).toEqual(['show it again']);
  expect((await read('workflows', key.replace('saved', 'status'))).told).toEqual(told);
});

test("its acknowledgement of an alert is withdrawn, and another node's is not", async () => {
  const when = { metric: 'memory', operator: '>', threshold: 0 };
  const rules = ['own', 'theirs'].map((name) => ({
    name,
    when,
    forMs: 0,
    severity: 'warning',
    on: [a.node.status().self.aid],
  }));
  await a.client.call('alerts.apply', {
    settings: { rules, disabled: [], receivers: [], repeatMs: 3_600_000, source: '' },
  });
  await eventually(() => a.client.call('alerts.acknowledge', { alert: 'own' }));
  await eventually(() => b.client.call('alerts.acknowledge', { alert: 'theirs' }));
  expect(await undo()).toEqual(['withdraw its acknowledgement']);
  const { alerts } = await a.client.call('alerts.list', {});
  expect(Object.fromEntries(alerts.map((each) => [each.rule, each.acknowledgedBy]))).toMatchObject({
    own: 'a',
    theirs: null,
  });
});

test("a flood of voice records does not displace another node's", async () => {
  const record = ({ client }, change) => client.call('voice.record', { user: 'kim', change, outcome: 'confirmed' });
  await record(a, 'own');
  for (let count = 0; count < 205; count += 1) await record(b, 'flood');
  const { records } = await b.client.call('voice.audit', {});
  expect([records.length, records.at(-1).change]).toEqual([200, 'own']);
});
