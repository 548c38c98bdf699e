import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { eventually, startAgents, type TestAgent, type TestAgents } from '#test/kit/agents.ts';
import { startWebhook } from '#test/kit/webhook.ts';

let mesh: TestAgents;
let hook: Awaited<ReturnType<typeof startWebhook>>;
let a: TestAgent, b: TestAgent, c: TestAgent;
const json = async (agent, ...words) => JSON.parse((await agent.robonet([...words, '--json'])).out);
const slowly = (check) => vi.waitFor(check, { timeout: 100_000, interval: 250 });
const received = (rule) => hook.received().filter((alert) => alert.rule === rule);

async function apply(text, receivers = `[{webhook: "${hook.url}/hook"}]`) {
  const path = join(mesh.folder, 'alerts.yaml');
  writeFileSync(path, `receivers: ${receivers}\n${text}`);
  return b.robonet(['alerts', 'apply', path]);
}

beforeAll(async () => {
  hook = await startWebhook();
  mesh = await startAgents(['a', 'b', 'c']);
  [a, b, c] = mesh.agents as [TestAgent, TestAgent, TestAgent];
  await slowly(() => expect(c.node.status().mesh?.voters).toBe(3));
}, 150_000);

afterAll(async () => {
  await mesh.stop();
  hook.close();
});

test('a notification reaches a webhook, ntfy and a command, once for each key', async () => {
  const command = `{command: 'test "$ALERT_RULE" = test -o "$ALERT_SUMMARY" = "\\$(x) é"', severity: critical}`;
  expect(
    (
      await apply(
        '',
        `[{webhook: "${hook.url}/hook"}, {ntfy: "${hook.url.replace('//', '//me:pw@')}/topic"}, ${command}]`,
      )
    ).code,
  ).toBe(0);
  expect(await c.robonet(['alerts', 'test'])).toMatchObject({ code: 0, out: 'Delivered to 3 of 3 receivers.\n' });
  const input = { source: 'backup', key: 'run 7', summary: '$(x) é', severity: 'critical' } as const;
  const first = await b.client.call('alerts.notify', input);
  const second = await c.client.call('alerts.notify', input);
  expect(second.id).toBe(first.id);
  await eventually(async () =>
    expect(await b.client.call('alerts.deliveries', { id: first.id })).toEqual({ pending: [] }),
  );
  expect(received('backup')).toMatchObject([
    { deliveryId: `${first.id}-1`, mesh: 'home', state: 'notification', summary: '$(x) é' },
  ]);
  const { url, headers } = hook.requests.find(({ body }) => body === '$(x) é')!;
  expect([
    url.pathname,
    url.searchParams.get('title'),
    url.searchParams.get('priority'),
    headers.authorization,
  ]).toEqual(['/topic', 'home: backup', '5', `Basic ${btoa('me:pw')}`]);
}, 60_000);

test('a failing webhook shows in status on every node and is retried by the next leader with the same id', async () => {
  hook.status = 503;
  await apply('rules: [{name: memory, when: memory > 0, for: 0s, on: [b, c]}]');
  await slowly(async () =>
    expect((await c.robonet(['status'])).out).toMatch(/not delivered to webhook 127.0.0.1:\d+: HTTP 503/),
  );
  const key = hook.requests.at(-1)!.headers['idempotency-key'];
  const leader = mesh.agents.find(({ node }) => node.status().nodes.some(({ self, leader: leads }) => self && leads))!;
  await leader.stop();
  hook.status = 200;
  await slowly(() =>
    expect(received('memory')).toMatchObject([{ deliveryId: key, nodes: ['b', 'c'], state: 'firing' }]),
  );
  await leader.start();
  await eventually(async () =>
    expect(await json(c, 'alerts', 'acknowledge', 'memory')).toMatchObject({ acknowledgedBy: 'c' }),
  );
  await eventually(async () =>
    expect((await json(a, 'status')).problems.filter(({ code }) => code.startsWith('ALERT'))).toEqual([]),
  );
}, 200_000);

test('a watcher sees a silence and the resolution', async () => {
  const seen = [] as string[];
  const done = new AbortController();
  const watching = (async () => {
    for await (const { state, silenced } of a.client.stream('alerts.watch', {}, { signal: done.signal }))
      seen.push(silenced ? 'silenced' : state);
  })().catch(() => undefined);
  await eventually(() => expect(seen).toEqual(['firing']));
  expect((await a.robonet(['alerts', 'silence', 'memry'])).code).toBe(65);
  const { id } = await json(a, 'alerts', 'silence', 'memory', '--for', '2h');
  await eventually(() => expect(seen.at(-1)).toBe('silenced'));
  await json(a, 'alerts', 'unsilence', id);
  await apply('');
  await eventually(() => expect(seen.at(-1)).toBe('resolved'));
  await eventually(() => expect(received('memory').map(({ state }) => state)).toEqual(['firing', 'resolved']));
  done.abort();
  await watching;
}, 100_000);

test('the loss of the quorum alerts, can be acknowledged, and resolves under the same id', async () => {
  await Promise.all([a.stop(), b.stop()]);
  await slowly(() => expect(received('quorum-lost')).toMatchObject([{ state: 'firing', nodes: ['a', 'b'] }]));
  const { id } = await json(c, 'alerts', 'acknowledge', 'quorum-lost');
  await Promise.all([a.start(), b.start()]);
  await slowly(() =>
    expect(received('quorum-lost')).toMatchObject([
      { id, state: 'firing' },
      { id, state: 'resolved' },
    ]),
  );
}, 220_000);
