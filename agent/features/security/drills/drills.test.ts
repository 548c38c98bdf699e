import { afterAll, beforeAll, expect, test } from 'vitest';
import { startAgents, type TestAgents } from '#test/kit/agents.ts';

let mesh: TestAgents;
const robonet = (...words) => mesh.agents[0]!.robonet(words);

beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
}, 60_000);

afterAll(() => mesh.stop());

test('a dry run warns that the quorum would be lost', async () => {
  expect((await robonet('drill', 'split', '--dry-run')).out).toContain(
    'loses its quorum and is read-only until a is back',
  );
  expect(JSON.parse((await robonet('drill', 'split', 'b', '--dry-run', '--json')).out).warnings).toContain(
    'The mesh keeps its quorum.',
  );
});

test('a drill needs consent', async () => {
  expect((await robonet('drill', 'slow-disk')).err).toContain('--yes');
});

test('an agent that nothing would restart is not killed', async () => {
  expect((await robonet('drill', 'kill-leader', '--yes')).err).toContain('nothing would restart the agent on a');
});

test('the approval drill still takes node names', async () => {
  expect((await robonet('drill', 'b', 'a', '--reason', 'try')).out).toContain(
    'The drill finished on b, a, in this order',
  );
});
