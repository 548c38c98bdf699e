/**
 * TASK-04: the executing node loses power, or is cut off: a task marked repeatable restarts elsewhere within 10 s; one not so marked is reported "outcome unknown" and never
 * silently rerun; when the node returns, its late result is refused. TASK-10: what is ended meanwhile names that node, and stops when it is back. TASK-09: 500 tasks to five nodes, then an urgent one: none is lost, positions are visible, the urgent one
 * starts within 2 s of the next free slot, per-user caps hold, and a full queue answers "retry after".
 */
import { expect, test } from 'vitest';
import { type AgentClient, createClient } from '#agent/api/client.ts';
import type { TaskView } from '#agent/features/work/tasks/public/task.ts';
import type { RunRequest } from '#agent/features/work/tasks/tasks.ts';
import { isFault } from '#core/errors/fault.ts';
import { record } from './lab/report.ts';
import { waitFor } from './lab/wait-for.ts';
import { eventsOf, robonet, robonetOk, robonetRefused } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { adopt, agentPid, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';

const NAMES = ['attic', 'cellar', 'shed', 'loft', 'barn'] as const;
const TASKS = 500;
const CAP = 8;

const lan = useLan(
  () => NAMES.map((name) => ({ name, programs: { robonet: robonetProgram() } })),
  async () => {
    const [attic, ...others] = NAMES.map((name) => lan.host(name));
    for (const host of [attic!, ...others])
      await host.writeFile(
        '/etc/robonet/config.yaml',
        `labels: { room: ${host.name} }\ntasks_per_user: ${String(CAP)}\nhardware_binding: none\n`,
      );
    await found(attic!, { admission: 'token' });
    await adopt(attic!, others);
    await waitForMembers(attic!, NAMES, lan.evidence);
    for (const { name } of others) await robonetOk(attic!, ['node', 'verify', name]);
  },
);

const order: RunRequest = {
  command: ['true'],
  environment: {},
  timeoutMs: 600_000,
  memoryBytes: null,
  input: false,
  needs: '',
  prefers: '',
  on: null,
  owner: 'ann',
  priority: 'normal',
  repeatable: false,
  dryRun: false,
};

/** The local API, as the command line uses it: 500 programs one after another would measure their start. */
const attic = (): AgentClient => createClient(lan.host('attic').path('/run/robonet/agent.sock'));

const waiting = (tasks: readonly TaskView[]): readonly TaskView[] =>
  tasks.filter(({ state }) => state === 'waiting').sort((a, b) => (a.position ?? 0) - (b.position ?? 0));

async function detached(options: readonly string[], command: string): Promise<string> {
  return (await lan.host('attic').check(['robonet', 'run', '--detach', ...options, '--', 'sh', '-c', command])).trim();
}

async function taskOf(id: string): Promise<TaskView> {
  return (await attic().call('task-read', { task: id, offset: 0, waitMs: 0 })).task;
}

test('TASK-04, TASK-10 what may be repeated begins again elsewhere, the rest is told as unknown, and what comes late is refused', async () => {
  const cellar = lan.host('cellar');
  const shed = lan.host('shed');
  const again = await detached(['--prefer', 'room=cellar', '--repeatable'], 'echo here; sleep 300');
  const once = await detached(['--prefer', 'room=cellar'], 'echo once; sleep 300');
  const cutOff = await detached(['--prefer', 'room=shed', '--repeatable'], 'echo late; sleep 300');
  const unwanted = await detached(['--prefer', 'room=shed'], 'echo unwanted; sleep 300');
  for (const [id, name] of [
    [again, 'cellar'],
    [once, 'cellar'],
    [cutOff, 'shed'],
    [unwanted, 'shed'],
  ] as const)
    await waitFor(`something was written on ${name}`, { withinMs: 10_000, evidence: lan.evidence }, async () => {
      const { node, outputBytes } = await taskOf(id);
      return node.name === name && outputBytes > 0;
    });
  const lostAt = performance.now();
  await Promise.all([cellar.powerCut(), shed.unplug()]);
  for (const [id, how] of [
    [again, 'power'],
    [cutOff, 'cable'],
  ] as const) {
    await waitFor(`${how}: it runs elsewhere`, { withinMs: 40_000, evidence: lan.evidence }, async () => {
      const { state, attempt, node, outputBytes } = await taskOf(id);
      return state === 'running' && attempt === 2 && !['cellar', 'shed'].includes(node.name) && outputBytes > 0;
    });
    const elapsedMs = Math.round(performance.now() - lostAt);
    record({
      useCase: 'TASK-04',
      what: `${how}: from the loss to the new begin`,
      measuredMs: elapsedMs,
      promisedMs: 10_000,
    });
  }
  const ended = await robonet<TaskView & { readonly unreached: readonly { readonly name: string }[] }>(
    lan.host('barn'),
    ['task', 'cancel', unwanted],
  );
  expect([ended.result.code, ended.document.state, ended.document.unreached.map(({ name }) => name)]).toEqual([
    75,
    'cancelled',
    ['shed'],
  ]);
  // Both come back: one has gone on with it, the other has forgotten all.
  await Promise.all([shed.replug(), cellar.powerOn().then(() => cellar.check(['robonet', 'agent', 'start']))]);
  await Promise.all([
    waitFor(
      'shed has stopped both, and their results are refused',
      { withinMs: 40_000, evidence: lan.evidence },
      async () => {
        const refused = (await eventsOf(shed)).flatMap(({ code, data }) =>
          code === 'TASK_REFUSED' ? [data['task']] : [],
        );
        const left = (await shed.processes()).filter(({ command }) => command.includes('sleep 300'));
        return left.length === 0 && [cutOff, unwanted].every((id) => refused.includes(id));
      },
    ),
    waitFor(
      'the other one is told as unknown',
      { withinMs: 45_000, evidence: lan.evidence },
      async () => (await taskOf(once)).state === 'unknown',
    ),
  ]);
  const { result, document } = await robonet<TaskView & { readonly stdout: string }>(lan.host('barn'), ['task', once]);
  expect([result.code, document.state, document.stdout, document.attempt]).toEqual([69, 'unknown', 'once\n', 1]);
  await Promise.all([again, cutOff].map((id) => attic().call('task-cancel', { task: id })));
  await waitForMembers(lan.host('attic'), NAMES, lan.evidence);
});

test("TASK-09 queues 500 tasks without loss, shows their positions, runs an urgent one first, and limits one user's share", async () => {
  const client = attic();
  const ids: string[] = [];
  const beganAt = performance.now();
  while (ids.length < TASKS) {
    const commands = Array.from({ length: 25 }, (_, at) => [
      'sh',
      '-c',
      `sleep ${ids.length + at < CAP ? '5' : '0.1'}; echo ${String(ids.length + at)}`,
    ]);
    const answers = await Promise.all(commands.map((command) => client.call('run', { ...order, command })));
    ids.push(...answers.map(({ task }) => task!.id));
  }
  const askedMs = performance.now() - beganAt;
  const before = waiting((await client.call('tasks', {})).filter(({ id }) => ids.includes(id)));
  expect(before.length).toBeGreaterThan(TASKS / 4);
  expect(before.map(({ position }) => position)).toEqual(before.map((_, at) => at + 1));
  const askedAt = Date.now(); // the machines of this LAN have one clock
  const urgent = await robonetOk<TaskView>(lan.host('attic'), ['run', '--priority', 'urgent', '--', 'true'], {
    env: { SUDO_USER: 'ann' },
  });
  // All places of this person are taken by the first tasks, until one of them ends.
  const first = await Promise.all(ids.slice(0, CAP).map(taskOf));
  const freeAt = Math.min(...first.map(({ startedAt, tookMs }) => startedAt + (tookMs ?? Infinity)));
  const urgentMs = urgent.startedAt - Math.max(askedAt, freeAt);
  const behind = waiting(await client.call('tasks', {})).length;
  let most = 0;
  await waitFor('all are over', { withinMs: 60_000, everyMs: 50, evidence: lan.evidence }, async () => {
    const tasks = (await client.call('tasks', {})).filter(({ id }) => ids.includes(id));
    most = Math.max(most, tasks.filter(({ state }) => state === 'running').length);
    const left = tasks.filter(({ state, exitCode }) => state !== 'done' || exitCode !== 0);
    if (left.length + TASKS - tasks.length > 0)
      throw new Error(`${String(tasks.length)} are known; not done: ${JSON.stringify(left.slice(0, 5))}`);
    return true;
  });
  record({
    useCase: 'TASK-09',
    what: `${String(TASKS)} tasks asked for`,
    measuredMs: Math.round(askedMs),
    promisedMs: null,
  });
  record({
    useCase: 'TASK-09',
    what: `${String(TASKS)} tasks done, ${String(CAP)} at one time`,
    measuredMs: Math.round(performance.now() - beganAt),
    promisedMs: null,
  });
  record({
    useCase: 'TASK-09',
    what: `from the next free place to the start of an urgent one, with ${String(behind)} left behind`,
    measuredMs: urgentMs,
    promisedMs: 2_000,
  });
  expect(behind, 'it has overtaken others').toBeGreaterThan(0);
  expect(most).toBeGreaterThan(1);
  expect(most).toBeLessThanOrEqual(CAP);
  const written = await Promise.all(
    ids.map(async (id) =>
      Buffer.from((await client.call('task-read', { task: id, offset: 0, waitMs: 0 })).output, 'base64').subarray(5),
    ),
  );
  expect(written.map((text) => text.toString())).toEqual(ids.map((_, at) => `${String(at)}\n`));
});

test('TASK-09 a full queue says when to try again, and what waits survives a restart of the node that asked', async () => {
  const client = attic();
  const places = async (): Promise<readonly string[]> => waiting(await client.call('tasks', {})).map(({ id }) => id);
  await Promise.all(Array.from({ length: CAP }, () => client.call('run', { ...order, command: ['sleep', '600'] })));
  // Large orders: it is full when they take as much as the queue may keep.
  const environment = Object.fromEntries(
    Array.from({ length: 12 }, (_, at) => [`PART${String(at)}`, 'x'.repeat(8_000)]),
  );
  const refusals: string[] = [];
  let accepted = 0;
  while (refusals.length === 0 && accepted < TASKS) {
    const answers = await Promise.allSettled(
      Array.from({ length: 10 }, () => client.call('run', { ...order, environment })),
    );
    for (const answer of answers) {
      if (answer.status === 'fulfilled') accepted += 1;
      else if (isFault(answer.reason, 'RN-TASK-009')) refusals.push(answer.reason.message);
      else throw answer.reason;
    }
  }
  expect(refusals[0]).toMatch(/retry after \d/);
  const variables = Object.entries(environment).flatMap(([name, value]) => ['--env', `${name}=${value}`]);
  const refused = await robonetRefused(lan.host('attic'), ['run', '--detach', ...variables, '--', 'true'], {
    env: { SUDO_USER: 'ann' },
  });
  expect(refused.code).toBe('RN-TASK-009');
  const before = await places();
  expect(before).toHaveLength(accepted);
  process.kill((await agentPid(lan.host('attic')))!, 'SIGKILL');
  const { elapsedMs } = await waitFor(
    'the queue is there again',
    { withinMs: 60_000, evidence: lan.evidence },
    async () => (await places()).length > 0,
  );
  record({
    useCase: 'TASK-09',
    what: 'the queue is there again after the agent was killed',
    measuredMs: elapsedMs,
    promisedMs: null,
  });
  const after = await places();
  expect(after).toEqual(before.slice(-after.length));
  expect(before.length - after.length, 'begun meanwhile').toBeLessThanOrEqual(CAP);
});
