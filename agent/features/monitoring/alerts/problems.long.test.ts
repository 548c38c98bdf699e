import { utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { features } from '#agent/features.ts';
import { hasFailedFeature } from '#agent/platform/health/health.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { startWebhook } from '#test/kit/webhook.ts';

vi.setConfig({ testTimeout: 200_000, hookTimeout: 150_000 });
let mesh, hook, a, b, c;
const broken = new Set<string>();
const slowly = (check) => vi.waitFor(check, { timeout: 100_000, interval: 250 });
const received = (rule) => hook.received().filter((alert) => alert.rule === rule);
const problemsOn = async (agent) => JSON.parse((await agent.robonet(['status', '--json'])).out).problems;

/** The feature fails to start on a node while `broken` has "NODE FEATURE". */
const breakable = (feature) => ({
  ...feature,
  service: async () => ({
    start: async (platform) => {
      if (broken.has(`${platform.settings.name} ${feature.name}`)) throw new Error('its disk is gone');
      return (await feature.service()).start(platform);
    },
  }),
});

beforeAll(async () => {
  hook = await startWebhook();
  mesh = await startAgents(['a', 'b', 'c'], {
    features: features.map((feature) => (feature.background === true ? breakable(feature) : feature)),
  });
  [a, b, c] = mesh.agents;
  await slowly(() => expect(c.node.status().mesh?.voters).toBe(3));
  writeFileSync(
    join(mesh.folder, 'alerts.yaml'),
    `receivers: [{webhook: "${hook.url}/hook"}]\nheartbeat: ${hook.url}/ping`,
  );
  expect(await b.robonet(['alerts', 'apply', join(mesh.folder, 'alerts.yaml')])).toMatchObject({ code: 0 });
});

afterAll(async () => {
  await mesh.stop();
  hook.close();
});

test("another node's problem is in status, doctor, a sentence and an alert, until it clears", async () => {
  c.platform('kv').health.raise('card', {
    code: 'CARD_LOOSE',
    severity: 'critical',
    text: 'the card is loose',
    next: 'Push it in.',
  });
  await eventually(async () =>
    expect(await b.robonet(['status'])).toMatchObject({
      code: 1,
      out: expect.stringMatching(/c: the card is loose\n.*\n +On c: Push it in/),
    }),
  );
  expect((await b.robonet(['doctor'])).out).toContain('c: the card is loose');
  expect((await b.robonet(['do', 'is everything ok?'])).out).toContain('c (card-loose) has a problem');
  await slowly(() =>
    expect(received('card-loose')).toMatchObject([
      { state: 'firing', nodes: ['c'], summary: 'Critical problem: c (the card is loose. Push it in.)' },
    ]),
  );
  c.platform('kv').health.clear('card');
  await slowly(() => expect(received('card-loose').at(-1).state).toBe('resolved'));
  expect((await problemsOn(a)).map(({ code }) => code)).not.toContain('CARD_LOOSE');
});

test('features that fail to start leave the agent running, send an alert and start once they can', async () => {
  for (const feature of ['metrics', 'discovery']) broken.add(`b ${feature}`);
  await b.stop();
  await b.start();
  const failed = { code: 'FEATURE_FAILED', node: 'b', text: 'b: the metrics feature did not start: its disk is gone' };
  await eventually(async () => expect(await problemsOn(a)).toContainEqual(expect.objectContaining(failed)));
  expect(await problemsOn(b)).toContainEqual(expect.objectContaining(failed));
  await eventually(() => expect(hasFailedFeature(a.platform('kv').members.find('b'), 'metrics')).toBe(true));
  await slowly(() =>
    expect(received('feature-failed')).toMatchObject([
      { nodes: ['b'], summary: expect.stringContaining('metrics feature') },
    ]),
  );
  broken.clear();
  await slowly(() => expect(hasFailedFeature(a.platform('kv').members.find('b'), 'metrics')).toBe(false));
  await slowly(() => expect(received('feature-failed').at(-1).state).toBe('resolved'));
  expect(hook.requests.some(({ url }) => url.pathname === '/ping')).toBe(true);
  expect(received('blackout')).toEqual([]);
});

test('after a blackout one alert is sent, by another node if alerts do not start on the leader', async () => {
  await Promise.all(mesh.agents.map((agent) => agent.stop()));
  for (const { directory } of mesh.agents)
    utimesSync(
      join(directory, 'state/features/status/run'),
      new Date(Date.now() - 3_600_000),
      new Date(Date.now() - 3_600_000),
    );
  broken.add('a alerts').add('b alerts');
  await Promise.all([a.start(), b.start()]);
  await slowly(() => expect(a.node.status().mesh.leader).not.toBeNull());
  await c.start();
  await slowly(() =>
    expect(received('blackout')).toMatchObject([{ summary: expect.stringContaining('The whole mesh was down') }]),
  );
  await eventually(async () => expect((await problemsOn(a)).map(({ code }) => code)).toContain('MESH_BLACKOUT'));
  expect(await c.robonet(['alerts', 'acknowledge', 'blackout'])).toMatchObject({ code: 0 });
  await eventually(async () => expect((await problemsOn(a)).map(({ code }) => code)).not.toContain('MESH_BLACKOUT'));
  expect(received('blackout')).toHaveLength(1);
});
