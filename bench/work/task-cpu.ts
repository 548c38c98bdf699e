/**
 * `task-cpu.ts RELEASED_PROGRAM ROUNDS`, in the lab: CPU time of the submitting and the executing agent per `true`, through the
 * same API calls for this build and the last release. The command, the sandbox's tools and the agents' idle load are not counted.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { createClient } from '#agent/api/client.ts';
import { isOver } from '#agent/features/work/tasks/public/task.ts';
import { processorMs } from '#bench/processor-time.ts';
import { median } from '#bench/statistics.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { allowOlderDocuments, robonetOk } from '#test/lan/stage/documents.ts';
import { adopt, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

const TASKS = 60;
const SANDBOXES = [
  { sandbox: 'without systemd', kind: 'light' },
  { sandbox: 'with systemd', kind: 'booted' },
] as const;
const [, , released = '', rounds = '5'] = process.argv;
allowOlderDocuments();
const lab = await Lab.up((text) => void process.stderr.write(`${text}\n`));
try {
  const [current, previous] = await Promise.all([startMesh('new', robonetProgram()), startMesh('old', released)]);
  const rows = [];
  for (const { sandbox, kind } of SANDBOXES) {
    const samples: (readonly [number, number])[] = [];
    for (let round = 0; round <= Number(rounds); round += 1)
      samples.push([await measure(current.laptop, current[kind]), await measure(previous.laptop, previous[kind])]);
    const warm = samples.slice(1);
    rows.push({ sandbox, currentMs: median(warm.map(([ms]) => ms)), releasedMs: median(warm.map(([, ms]) => ms)) });
  }
  process.stdout.write(`${JSON.stringify(rows)}\n`);
} finally {
  await lab.down();
}

async function startMesh(name: string, robonet: string): Promise<Record<'laptop' | 'light' | 'booted', Host>> {
  const add = (role: string, kind: 'light' | 'booted'): Promise<Host> =>
    lab.addHost({ name: `${name}-${role}`, kind, programs: { robonet } });
  const [laptop, light, booted] = await Promise.all([
    add('laptop', 'light'),
    add('light', 'light'),
    add('booted', 'booted'),
  ]);
  await found(laptop, { name });
  await adopt(laptop, [light, booted]);
  await waitForMembers(laptop, [laptop.name, light.name, booted.name]);
  // The last release throttles a new member unless it votes.
  for (const host of [light, booted]) await robonetOk(laptop, ['voters', 'add', host.name]);
  return { laptop, light, booted };
}

async function measure(laptop: Host, executor: Host): Promise<number> {
  const processes = [...(await laptop.processes()), ...(await executor.processes())];
  const pids = processes.filter(({ command }) => command.includes('robonet')).map(({ pid }) => pid);
  const client = createClient(laptop.path('/run/robonet/agent.sock'));
  const command = { command: ['true'], environment: {}, timeoutMs: 60_000, memoryBytes: null, input: false };
  const scheduling = {
    needs: '',
    prefers: '',
    on: executor.name,
    owner: 'bench',
    priority: 'normal',
    repeatable: false,
    dryRun: false,
  } as const;
  const before = processorMs(pids);
  const startedAt = performance.now();
  for (let count = 0; count < TASKS; count += 1) {
    let { task } = await client.call('run', { ...command, ...scheduling });
    while (task !== null && !isOver(task))
      ({ task } = await client.call('task-read', { task: task.id, offset: task.outputBytes, waitMs: 10_000 }));
    if (task?.exitCode !== 0) throw new Error(`a task ended as ${JSON.stringify(task)}`);
  }
  const after = processorMs(pids);
  await delay(performance.now() - startedAt);
  const idleMs = processorMs(pids) - after;
  return (after - before - idleMs) / TASKS;
}
