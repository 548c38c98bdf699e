/** The examples of docs/guides/access.md, in order, on real agents with default settings. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { eventually, startAgents, type TestAgent, type TestAgents } from '#test/kit/agents.ts';

let mesh: TestAgents;
let laptop: TestAgent;
let pi: TestAgent;

beforeAll(async () => {
  mesh = await startAgents(['laptop', 'attic-pi'], { join: 'token' });
  [laptop, pi] = mesh.agents as [TestAgent, TestAgent];
}, 60_000);
afterAll(() => mesh.stop());

async function run(agent: TestAgent, line: string, succeeds = true) {
  const { code, out, err } = await agent.robonet(line.split(' '));
  expect(code === 0, out + err).toBe(succeeds);
  return out + err;
}

it('shows an invited member as new, and lets it query at once', async () => {
  expect(await run(laptop, 'status')).toMatch(/attic-pi.*new/);
  expect(await run(laptop, 'node attic-pi')).toMatch(/admission\s+invited/);
  expect(await run(pi, 'ask memory')).toContain('laptop');
});

it('refuses its work with the command that resolves it', async () => {
  expect(await run(pi, 'blink laptop', false)).toContain('robonet node verify attic-pi');
  expect(await run(pi, 'node verify attic-pi --dry-run', false)).toContain('not verified itself');
  await run(laptop, 'node verify attic-pi --dry-run');
  await run(pi, 'blink laptop', false);
  await run(laptop, 'node verify attic-pi');
  await run(pi, 'blink laptop');
});

it('allows and withdraws sensitive data', async () => {
  expect(await run(laptop, 'node allow attic-pi secret', false)).toContain('did you mean secrets?');
  await run(laptop, 'node allow attic-pi audio,secrets');
  expect(await run(laptop, 'node attic-pi')).toContain('receive audio, receive secrets');
  await run(laptop, 'node allow attic-pi nothing');
  expect(await run(laptop, 'node attic-pi')).not.toContain('receive audio');
});

it('ties rights to trust under the strict policy', async () => {
  await run(laptop, 'policy rights strict');
  await eventually(async () => expect(await run(pi, 'policy')).toContain('rights: strict'));
  expect(await run(pi, 'blink laptop', false)).toContain('robonet policy rights admission');
  await run(laptop, 'policy rights admission');
  await run(pi, 'blink laptop');
});
