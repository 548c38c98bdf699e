import { expect, onTestFinished, test } from 'vitest';
import { eventually, startAgents, type TestAgent } from '#test/kit/agents.ts';

test('peers serve the metrics and last lines of a node that is cut off, and a trace shows its task being retried', async () => {
  const mesh = await startAgents(['a', 'b', 'c'], { settings: (name) => ({ labels: { place: name } }) });
  onTestFinished(mesh.stop);
  const [a, b, c] = mesh.agents as [TestAgent, TestAgent, TestAgent];
  const out = async (...words) => (await b.robonet(words)).out;
  await eventually(async () => expect(await out('metrics', 'c')).toContain('from a, b, c'));
  const task = (
    await a.robonet(['run', '--detach', '--repeatable', '--prefer', 'place=c', '--', 'sh', '-c', 'sleep 3'])
  ).out.trim();
  const holdsCopy = async () => {
    const scan = { limit: 9, eventsOnly: true, aids: [], text: 'started a task' };
    return (await Array.fromAsync(b.platform('logs').streams.open('b', 'logs.scan', scan))).flat();
  };
  await eventually(async () => expect(await holdsCopy()).toHaveLength(1));
  c.platform('logs').io.isolate();

  await eventually(async () => expect(await out('trace', task)).toMatch(/run \(attempt 2\): exit \d/));
  expect(await out('trace', task)).toMatch(
    /a +send → c: accepted[^]*a +wait for the result → c: node lost[^]*c +unknown: unreachable/,
  );
  await eventually(async () =>
    expect(await out('metrics', 'c')).toMatch(/from a, b\n[^]*^memory +·+[▁-█][^]*no data since/m),
  );
  expect(await out('timeline')).toMatch(/ c +info +TASK_STARTED: .* node: sh\n[^]*gap: no record of c from here on/);
}, 180_000);
