import { afterAll, beforeAll, expect, test } from 'vitest';
import { eventually, startAgents, type TestAgent, type TestAgents } from '#test/kit/agents.ts';

let mesh: TestAgents;
let a: TestAgent, b: TestAgent;
const json = async (agent, ...words) => JSON.parse((await agent.robonet([...words, '--json'])).out);
const texts = async (agent, ...words) =>
  (await json(agent, 'logs', ...words)).lines.map(({ node, text }) => `${node}: ${text}`);
const copiesOn = async (holder, text) => {
  const { streams, members } = holder.platform('logs');
  const scan = { text, level: 'info', aids: [], eventsOnly: false, limit: 10 };
  return (await Array.fromAsync(streams.open(members.self().aid, 'logs.scan', scan))).flat();
};

beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
  [a, b] = mesh.agents as [TestAgent, TestAgent];
}, 60_000);

afterAll(() => mesh.stop());

test('a search returns the newest matches of a long log, each once', async () => {
  for (let index = 0; index < 1_200; index += 1) b.platform('logs').log('info', `Größe ${index} 100%`);
  expect(await texts(a, 'GRÖßE', '--limit', '2')).toEqual(['b: Größe 1198 100%', 'b: Größe 1199 100%']);
  expect(await texts(a, 'größe', '3', '100%')).toEqual(['b: Größe 3 100%']);
  expect((await a.robonet(['logs', 'größe'])).err).toContain('Older lines also match');
  expect([
    await texts(a, 'größe', '--until', '1h'),
    await texts(a, 'größe', '--on', 'a'),
    await texts(a, 'größe', '--level', 'notice'),
  ]).toEqual([[], [], []]);
});

test('a secret is masked, also in lines written and copied to a peer before it was known', async () => {
  const { log, redactor } = a.platform('logs');
  log('info', 'the key is swordfish');
  await eventually(async () => expect(await copiesOn(b, 'swordfish')).toHaveLength(1));
  redactor.add('swordfish');
  expect([await texts(a, 'the key is'), await texts(a, 'swordfish', '--on', 'a')]).toEqual([['a: the key is ***'], []]);
});

test('following does not confirm a secret that only the asking node knows', async () => {
  a.platform('logs').redactor.add('tail-secret');
  const seen = [] as string[];
  const done = new AbortController();
  const following = (async () => {
    for await (const item of a.client.stream('logs.follow', { text: 'tail-' }, { signal: done.signal }))
      if ('text' in item) seen.push(item.text);
  })().catch(() => undefined);
  for (const marker of ['tail-first', 'tail-second'])
    await eventually(() => {
      for (const text of ['tail-secret', marker]) b.platform('logs').log('warning', text);
      expect(seen).toContain(marker);
    });
  done.abort();
  await following;
  expect(new Set(seen)).toEqual(new Set(['tail-first', 'tail-second']));
});

test('a trace shows a task on both nodes and marks the slowest step', async () => {
  expect((await a.robonet(['run', '--on', 'b', '--', 'sleep', '1'])).code).toBe(0);
  const [task] = (await json(a, 'tasks')).tasks;
  const { steps } = await json(b, 'trace', task.id.slice(0, 6));
  expect(steps.map(({ node, name, peer, outcome }) => [node, name, peer, outcome])).toEqual(
    expect.arrayContaining([
      ['a', 'send', 'b', 'accepted'],
      ['b', 'run', null, 'exit 0'],
      ['a', 'wait for the result', 'b', 'exit 0'],
    ]),
  );
  expect((await a.robonet(['trace', task.id])).out.match(/← slowest/g)).toHaveLength(1);
  expect((await a.robonet(['trace', 'abcdef123'])).err).toContain('no node has a trace');
}, 60_000);

test('following continues after a node restarts, and its lines survive', async () => {
  const seen = [] as string[];
  const done = new AbortController();
  const following = (async () => {
    for await (const item of a.client.stream('logs.follow', { text: 'ping' }, { signal: done.signal }))
      seen.push('text' in item ? item.text : `lost ${item.unreachable}`);
  })().catch(() => undefined);
  const ping = (text) =>
    eventually(() => {
      b.platform('logs').log('warning', text);
      expect(seen).toContain(text);
    });
  await ping('ping 1');
  await eventually(() => expect(texts(a, 'ping 1')).resolves.not.toEqual([]));
  await b.stop();
  await eventually(() => expect(seen).toContain('lost b'));
  expect(await a.robonet(['logs'])).toMatchObject({ code: 2, err: expect.stringContaining('No answer from b') });
  await b.start();
  await ping('ping 2');
  done.abort();
  await following;
  expect(await texts(b, 'größe 7 ')).toEqual(['b: Größe 7 100%']);
  expect((await a.robonet(['timeline', '--on', 'b'])).out).toMatch(
    /ping 1[^]*gap: no record of b until .* restarted[^]*ping 2/,
  );
}, 60_000);
