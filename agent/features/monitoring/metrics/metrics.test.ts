import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { eventually, startAgents, type TestAgent, type TestAgents } from '#test/kit/agents.ts';
import { stageBoard, stageFacts, stagings } from '#test/kit/stage-facts.ts';
import { Copies } from './copies.ts';
import { HistoryStore } from './history-store.ts';

const facts = mkdtempSync(join(tmpdir(), 'facts-'));
let mesh: TestAgents;
let desk: TestAgent, pi: TestAgent;
const json = async (agent, ...words) => JSON.parse((await agent.robonet([...words, '--json'])).out);

beforeAll(async () => {
  stageBoard(facts, 'raspberry-pi-4b');
  stageFacts(facts, { ...stagings['under-voltage'], ...stagings.heat });
  mesh = await startAgents(['desk', 'pi'], { settings: (name) => (name === 'pi' ? { facts } : {}) });
  [desk, pi] = mesh.agents as [TestAgent, TestAgent];
}, 60_000);

afterAll(async () => {
  await mesh.stop();
  rmSync(facts, { recursive: true });
});

test('top shows the sensors of every node', async () => {
  await eventually(async () =>
    expect((await desk.robonet(['top'])).out).toMatch(/^desk +[\d.]+% .* up\npi .* 83 °C .* under-voltage/m),
  );
  expect((await json(desk, 'top', '--sort', 'temperature')).nodes[0]).toMatchObject({
    name: 'pi',
    stale: false,
    values: { nodes_up: 2 },
  });
  expect((await json(desk, 'metrics', '--cost', 'pi')).nodes[0].cost.networkBytesPerDay).toBeGreaterThan(0);
  expect((await json(pi, 'status')).overview).toMatchObject({ tasks: 0, alerts: 0, historyCopies: 1 });
});

test('promtool accepts the exposition', async () => {
  const { out } = await desk.robonet(['metrics', 'pi', '--prometheus']);
  expect(out).toContain('robonet_temperature_celsius 83.2');
  expect(spawnSync('promtool', ['check', 'metrics'], { input: out, encoding: 'utf8' })).toMatchObject({
    status: 0,
    stderr: '',
  });
});

test('the endpoint needs its token and relays to the other members', async () => {
  const { urls, token } = await desk.client.call('metrics.serve', { listen: { host: '127.0.0.1', port: 0 } });
  const get = (path) => fetch(urls[0] + path, { headers: { authorization: `Bearer ${token}` } });
  expect((await fetch(`${urls[0]}/metrics`)).status).toBe(401);
  const { labels } = JSON.parse(await (await get('/sd')).text()).find(
    (target) => target.labels.__meta_robonet_name === 'pi',
  );
  expect(await (await get(labels.__metrics_path__)).text()).toContain('robonet_under_voltage 1');
  expect((await get('/nodes/nobody/metrics')).status).toBe(404);
  expect(await json(desk, 'prometheus', 'disable')).toMatchObject({ enabled: false, token: null });
});

test('a holder receives the samples that it missed', async () => {
  const platform = { ...pi.platform('metrics'), directory: join(facts, 'none') };
  const store = new HistoryStore(platform);
  const now = Math.floor(Date.now() / 300_000) * 300_000;
  const means = Array.from({ length: 900 }, (_, index) => ({
    at: now - (900 - index) * 300_000,
    values: { power: 4 },
  }));
  await store.add({ node: platform.members.self().aid, stepMs: 300_000 }, means);
  new Copies(platform, store).send(300_000, means.at(-1)!);
  await eventually(async () => {
    const { series, sources } = await json(desk, 'metrics', 'pi', '--since', '3d');
    expect(series.power.filter((value) => value === 4).length).toBeGreaterThan(280);
    expect(sources).toContain('desk');
  });
  expect((await desk.robonet(['metrics', 'pi', '--since', '3d', '--metric', 'power'])).out).toMatch(/4 W │█{20}/);
});

test.each([
  [['metrics', '--since', '31d'], 'between 1m and 30d'],
  [['metrics', '--metric', 'cpuu'], 'Use one of cpu'],
  [['metrics', 'pie'], 'did you mean pi'],
])('%j is refused', async (words, message) => {
  expect((await desk.robonet(words)).err).toContain(message);
});
