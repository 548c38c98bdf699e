import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { pack } from '#agent/platform/codec/payload.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

let mesh, laptop, attic, shed, scanning;
const explain = (at, node = 'shed') => at.client.call('sentinel.explain', { node });
const reaches = (stage) =>
  eventually(async () => expect([(await explain(laptop)).stage, (await explain(attic)).stage]).toEqual([stage, stage]));
const events = (at) => at.node.recentEvents(500).filter(({ code }) => /^SENTINEL_(?!DOUBT)/.test(code));
const work = () => shed.node.request('attic', 'test.work', new Uint8Array(1), 10_000);
async function robonet(at, line) {
  const { code, out, err } = await at.robonet(line.split(' '));
  expect(code, err).toBe(0);
  return out;
}

beforeAll(async () => {
  mesh = await startAgents(['laptop', 'attic', 'shed']);
  [laptop, attic, shed] = mesh.agents;
  attic.node.handle('test.work', (body) => body);
  await eventually(() => expect(mesh.agents.map(({ node }) => node.status().mesh.voters)).toEqual([3, 3, 3]));
});
afterAll(async () => {
  clearInterval(scanning);
  await mesh.stop();
});

test('SECU-08 ordered calls, writes and pings are not counted', async () => {
  attic.node.monitor.sample();
  for (let round = 0; round < 10; round += 1)
    await Promise.all(
      Array.from({ length: 40 }, (_, at) => [
        work(),
        shed.node.ping('attic'),
        shed.platform('kv').store.put(`k${at}`, round),
      ]).flat(),
    );
  const { traffic } = attic.node.monitor.sample().peers.find(({ name }) => name === 'shed');
  expect(traffic).toMatchObject({ refused: 0, malformed: 0, unknownMethods: [] });
  expect(traffic.messages).toBeLessThan(100);
  expect(await robonet(laptop, 'sentinel status')).toMatch(/shed +normal +fixed limits only/);
  await robonet(laptop, 'sentinel status --json');
  expect((await laptop.robonet(['sentinel', 'explain', 'laptop'])).err).toContain('on another node');
});

test('SECU-10 one accusation changes nothing, and a report under the name of another node is refused', async () => {
  await explain(laptop);
  const finding = { measure: 'malformed', rule: 'hard', usualMax: 10, seen: 99 };
  const report = pack({
    target: attic.node.status().self.aid,
    incarnation: 1,
    release: 0,
    at: 0,
    stage: 'disconnect',
    finding,
  });
  const send = (signer) =>
    shed.platform('sentinel').rpc.call('laptop', 'sentinel.report', signer.node.monitor.sign(report));
  await expect(send(laptop)).rejects.toThrow('does not verify');
  await send(shed);
  expect(await explain(laptop, 'attic')).toMatchObject({ stage: 'normal', reports: [{ observer: 'shed' }] });
});

test('SECU-08 two observers agree on an alert about unknown methods', async () => {
  scanning = setInterval(() => {
    for (const node of ['laptop', 'attic'])
      for (let at = 0; at < 30; at += 1)
        shed.node
          .request(node, 'rpc.member', pack(['id', `guess.${at}`, {}, 5_000, 'id']), 5_000)
          .catch(() => undefined);
  }, 1_000);
  await eventually(async () => expect((await explain(laptop)).reports).toHaveLength(2));
  expect(await robonet(laptop, 'sentinel explain shed')).toContain(
    'attic: alert, 30 unknown methods in a minute (usual: 0 to 20)',
  );
  await robonet(laptop, 'sentinel explain shed --json');
});

test('SECU-09 in quarantine it gets no work, starts none and approves nothing, but can be reached', async () => {
  await reaches('quarantine');
  await expect(work()).rejects.toThrow('robonet sentinel release shed');
  expect(laptop.node.status().nodes.find(({ name }) => name === 'shed').trust.may).not.toContain('receive-workloads');
  shed.node.handle('test.work', (body) => body);
  await laptop.node.request('shed', 'test.work', new Uint8Array(1), 10_000);
  const { request } = await laptop.node.setAdmission('closed');
  await eventually(() => shed.node.answerRequest(request, true, 'yes'));
  for (const node of ['laptop', 'attic']) await shed.node.ping(node);
  await laptop.platform('kv').store.put('after', 1);
  expect(laptop.node.highRiskRequest(request).phase).toBe('open');
  await attic.node.answerRequest(request, false, 'no');
});

test('SECU-09 it is then disconnected, and each step had a countdown and an undo command', async () => {
  await reaches('disconnect');
  clearInterval(scanning);
  await eventually(() => expect(shed.node.ping('laptop')).rejects.toThrow());
  expect(events(attic).map(({ text }) => /Next: (\w+) in \d.*robonet sentinel release shed/.exec(text)?.[1])).toEqual([
    'reconnect',
    'disconnect',
    'quarantine',
  ]);
  await eventually(async () => expect((await explain(laptop)).weight).toBeCloseTo(1 / 3));
});

test('the observe-only mode lifts restrictions, and findings survive a restart', async () => {
  await robonet(laptop, 'sentinel mode observe --json');
  await reaches('alert');
  await eventually(work);
  await attic.stop();
  await attic.start();
  expect(await explain(attic)).toMatchObject({ withheld: 'observe', finding: { measure: 'methods' } });
  await eventually(() => attic.platform('kv').store.put('back', 1));
});

test('a release works locally and on all nodes, and keeps the history', async () => {
  await robonet(laptop, 'sentinel release shed --local --dry-run');
  expect((await explain(laptop)).stage).toBe('alert');
  await robonet(laptop, 'sentinel release shed --local --json');
  expect([(await explain(laptop)).stage, (await explain(attic)).stage]).toEqual(['normal', 'alert']);
  await robonet(laptop, 'sentinel release shed');
  await reaches('normal');
  expect(await robonet(attic, 'sentinel explain shed')).toMatch(/is quarantined[^]*is disconnected[^]*back to normal/);
});

test('a damaged file does not stop the agent', async () => {
  await attic.stop();
  writeFileSync(join(attic.directory, 'state/features/sentinel/peers.json'), '{"a":');
  await attic.start();
  expect(await explain(attic)).toMatchObject({ stage: 'normal', history: [] });
  expect(attic.logged.join('\n')).toContain('peers.json is damaged');
});
