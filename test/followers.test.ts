/** Commands that follow work through an agent which stops meanwhile. */
import { randomUUID } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { eventually, startAgents, type TestAgents } from '#test/kit/agents.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

let mesh: TestAgents;
beforeAll(async () => {
  mesh = await startAgents(['attic', 'desk']);
});
afterAll(() => mesh.stop());

test('run, run --all, workflow run, pool submit --wait and map finish with all their output after their agent has restarted', async () => {
  const [attic, desk] = mesh.agents;
  const file = join(mesh.folder, 'slow.yaml');
  writeFileSync(file, JSON.stringify({ name: 'slow', steps: { wait: { sleep: '25s' } } }));
  // The work waits for this file, so that it outlasts the restart also on a busy machine.
  const finish = join(tmpdir(), `robonet-followers-${randomUUID()}`);
  onTestFinished(() => rmSync(finish, { force: true }));
  const wait = `until [ -e ${finish} ]; do sleep 0.2; done`;
  const slowEcho = ['sh', '-c', `${wait}; echo "$0"`, '{}'];
  await attic!.robonet(['worker', 'start', 'echo', '--on', 'attic', '--', ...slowEcho]);
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from([Buffer.from('x\n')]) as never);
  const commands = [
    ['run', '--no-input', '--on', 'attic', '--', 'sh', '-c', `echo before; ${wait}; echo after; exit 3`],
    ['run', '--no-input', '--all', '--on', 'attic', '--', 'sh', '-c', `echo before; ${wait}; echo after`],
    ['workflow', 'run', file],
    ['pool', 'submit', 'echo', 'a', '--wait'],
    ['map', '--on', 'attic', '--', ...slowEcho],
  ].map((words) => desk!.robonet(words));
  await eventually(async () => {
    const { pools } = await attic!.client.call('pools.status', {});
    expect(pools.map(({ jobs }) => jobs.running)).toEqual([1, 1]);
    expect(await attic!.client.call('tasks', {})).toMatchObject([{ state: 'running' }, { state: 'running' }]);
    expect((await attic!.client.call('workflows.list', {})).runs).toMatchObject([{ state: 'running' }]);
  });
  const { store } = attic!.platform('pools');
  const mapPool = () => store.local.list('').entries.filter(({ key }) => key.includes('deployments/_map-'));
  const [{ created }] = mapPool();
  await desk!.stop();
  await desk!.start();
  // A map that ends here has failed, and its result says why.
  const resumed = eventually(() => expect(mapPool()[0].revision).toBeGreaterThan(created)).then(() => 'resumed');
  expect(await Promise.race([resumed, commands.at(-1)])).toBe('resumed');
  expect(mapPool()).toMatchObject([{ created }]);
  writeFileSync(finish, '');
  const err = expect.stringContaining('reconnecting');
  expect(await Promise.all(commands)).toMatchObject([
    { code: 3, out: 'before\nafter\n', err },
    { code: 0, out: expect.stringMatching(/^--- attic: exit code 0.*\nbefore\nafter\n$/), err },
    { code: 0, out: expect.stringContaining('succeeded'), err },
    { code: 0, out: 'a\n', err },
    { code: 0, out: 'x\n', err },
  ]);
});

test("a map cannot take over the pool of another map's workers", async () => {
  const { client } = mesh.agents[0]!;
  const stopped = new AbortController();
  const body = { [Symbol.asyncIterator]: () => ({ next: () => new Promise<never>(() => undefined) }) };
  const open = (command) =>
    Array.fromAsync(
      client.stream('pools.map', { id: '00000000', workers: { command: [command] } }, { body, signal: stopped.signal }),
    );
  const first = open('true').catch(() => undefined);
  const { store } = mesh.agents[0]!.platform('pools');
  await eventually(() =>
    expect(store.local.list('').entries.some(({ key }) => key.endsWith('_map-00000000'))).toBe(true),
  );
  await expect(open('false')).rejects.toThrow('another map has the id');
  stopped.abort();
  await first;
});
