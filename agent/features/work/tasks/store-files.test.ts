import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startAgents } from '#test/kit/agents.ts';

const content = randomBytes(300_000);
let mesh, client, robonet;
beforeAll(async () => {
  mesh = await startAgents(['a', 'b', 'c', 'd']);
  [{ client, robonet }] = mesh.agents;
  await client.call('objects.put', { name: 'in/data' }, { body: [content] });
});
afterAll(() => mesh.stop());

const run = (...words) => robonet(['run', '--no-input', ...words]);
const get = (name) => buffer(client.stream('objects.get', { name }));

test('a task reads its input from the store and writes its results there', async () => {
  const script = 'mkdir out; cat data data > out/twice; : > out/empty; echo hello';
  const { code, out, err } = await run(
    '--from-store',
    'in/data',
    '--output',
    'out',
    '--to-store',
    'results',
    '--',
    'sh',
    '-c',
    script,
  );
  expect({ code, out }).toEqual({ code: 0, out: 'hello\n' });
  expect(err).toContain('stored results/out/twice, 3 copies');
  expect((await get('results/out/twice')).equals(Buffer.concat([content, content]))).toBe(true);
  expect(await get('results/out/empty')).toHaveLength(0);
});

test('the holders of the input are preferred', async () => {
  const { holders } = await client.call('objects.where', { name: 'in/data' });
  const outsider = mesh.agents.find((agent) => holders.every(({ name }) => name !== agent.name));
  const { placement } = JSON.parse(
    (await outsider.robonet(['run', '--no-input', '--from-store', 'in/data', '--json', '--', 'true'])).out,
  );
  expect(placement.candidates[0].merits.preferences).toBeGreaterThan(0);
  expect(holders.map(({ name }) => name)).toContain(placement.candidates[0].name);
});

test('on many nodes, each gets its own result folder', async () => {
  await run('--all', '--on', 'b', '--on', 'c', '--output', 'x', '--to-store', 'each/', '--', 'touch', 'x');
  expect((await client.call('objects.list', { prefix: 'each/' })).objects.map(({ name }) => name)).toEqual([
    'each/b/x',
    'each/c/x',
  ]);
});

test('a missing input is refused before anything runs', async () => {
  expect((await run('--from-store', 'in/absent', '--', 'true')).err).toContain('there is no object "in/absent"');
  expect((await run('--to-store', 'x', '--', 'true')).err).toContain('needs --output');
});

test('a node is safe to unplug only when its stored data has moved', async () => {
  const { holders } = await client.call('objects.where', { name: 'in/data' });
  const leaving = mesh.agents.findLast((agent) => holders.some(({ name }) => name === agent.name));
  const { out, err } = await leaving.robonet(['node', 'drain', leaving.name]);
  expect(err).toContain('of stored data has not moved');
  expect(out).toContain('safe to unplug');
  await leaving.stop();
  expect((await client.call('objects.where', { name: 'in/data' })).object.copies).toBe(3);
}, 90_000);
