/** Task input and output between whole agents. Commands run without a sandbox, which needs root and has its own tests. */
import { createHash, randomBytes } from 'node:crypto';
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { spawnConfined } from '#agent/platform/sandbox/execution.ts';
import { WorkloadRegistry } from '#agent/platform/workloads/registry.ts';
import { eventually, startAgents } from '#test/kit/agents.ts';
import { TASK_LIMITS } from './public/limits.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });
const launch = ({ command, hasInput }) =>
  spawnConfined(
    {
      argv: command,
      cwd: '/',
      environment: { PATH: '/usr/bin:/bin' },
      stop: (group) => process.kill(-group),
      cleanUp: () => undefined,
    },
    hasInput,
  );
beforeEach(() => void vi.spyOn(WorkloadRegistry.prototype, 'launcher').mockResolvedValue(launch));

let mesh, attic, shed;
beforeAll(async () => {
  mesh = await startAgents(['attic', 'shed']);
  [attic, shed] = mesh.agents;
});
afterAll(() => mesh.stop());
afterEach(() => void vi.restoreAllMocks());

const sha256 = (data) => createHash('sha256').update(data).digest('hex');
const pipeIn = (data) =>
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from([data.subarray(0, 100_000), data.subarray(100_000)]));
const detach = async (...command) =>
  (await attic.robonet(['run', '--on', 'shed', '--detach', '--', ...command])).out.trim();
const recordOf = (agent, id) => join(agent.directory, 'state/tasks', `${id}.running`);
const linked = () => eventually(() => attic.node.ping('shed'));

it.each(['shed', 'attic'])(
  'pipes more than the stored limit through %s; a later reader is told that the rest is missing',
  async (node) => {
    const text = randomBytes(6_000_000).toString('hex');
    pipeIn(Buffer.from(text));
    const { code, out, err } = await attic.robonet(['run', '--on', node, '--', 'cat']);
    expect([code, out.length, sha256(out)], err).toEqual([0, text.length, sha256(text)]);
    const later = await attic.robonet(['task', /robonet task (\w+)/.exec(err)[1]]);
    expect([later.code, text.startsWith(later.out), later.err]).toEqual([
      1,
      true,
      expect.stringContaining('the output is incomplete'),
    ]);
  },
);

it('stops a command with endless output when its reader leaves', async () => {
  const task = await detach('yes');
  let bytes = 0;
  for await (const { output } of attic.client.stream('tasks.output', { task })) {
    bytes += output.length;
    if (bytes > 2 * TASK_LIMITS.outputBytesMax) break;
  }
  await eventually(async () =>
    expect((await attic.client.call('tasks', {})).find(({ id }) => id === task).state).toBe('overflow'),
  );
});

it.each([[[]], [['--batch', '1']]])('run --all %j passes standard input to every node', async (options) => {
  const data = randomBytes(1_000_000);
  pipeIn(data);
  const { code, out } = await attic.robonet(['run', '--all', ...options, '--json', '--', 'sha256sum']);
  expect([code, JSON.parse(out).results.map(({ stdout }) => stdout.slice(0, 64))]).toEqual([
    0,
    [sha256(data), sha256(data)],
  ]);
});

it('a node that ignores its input does not hold up the others', async () => {
  pipeIn(Buffer.alloc(5_000_000));
  const { out } = await attic.robonet([
    'run',
    '--all',
    '--json',
    '--',
    'sh',
    '-c',
    `mkdir ${mesh.folder}/first 2>/dev/null || wc -c`,
  ]);
  expect(
    JSON.parse(out)
      .results.map(({ stdout }) => stdout)
      .sort(),
  ).toEqual(['', '5000000\n']);
});

it('follows a detached task again after the node that submitted it has restarted', async () => {
  const id = await detach('sh', '-c', `until [ -e ${mesh.folder}/go ]; do sleep 0.1; done; echo finished`);
  await eventually(() => JSON.parse(readFileSync(recordOf(attic, id), 'utf8')));
  await attic.stop();
  await attic.start();
  expect((await attic.robonet(['tasks'])).out).toMatch(new RegExp(`${id} +running`));
  writeFileSync(join(mesh.folder, 'go'), '');
  expect(await attic.robonet(['task', id])).toMatchObject({ code: 0, out: 'finished\n' });
  await eventually(() => expect(existsSync(recordOf(attic, id))).toBe(false));
});

it('lists a task as interrupted on both nodes after both have lost power', async () => {
  await linked();
  const id = await detach('sleep', '600');
  for (const agent of [attic, shed]) await eventually(() => JSON.parse(readFileSync(recordOf(agent, id), 'utf8')));
  for (const agent of [attic, shed]) {
    const folder = join(agent.directory, 'state/tasks');
    const before = join(agent.directory, 'before');
    cpSync(folder, before, { recursive: true });
    await agent.stop();
    rmSync(folder, { recursive: true });
    cpSync(before, folder, { recursive: true });
  }
  for (const agent of [attic, shed]) await agent.start();
  for (const agent of [attic, shed])
    await eventually(async () =>
      expect((await agent.robonet(['tasks'])).out).toMatch(new RegExp(`${id} +interrupted +shed`)),
    );
  expect(await attic.robonet(['task', id])).toMatchObject({ code: 69, err: expect.stringContaining('interrupted') });
});
