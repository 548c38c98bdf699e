/** The scatter benchmark, run inside the lab's namespace: `many-nodes.ts NODES ROUNDS`. Agents as built, each with a network of its own; asked over the local API of the first one. */
import type { AgentClient } from '#agent/api/client.ts';
import { isOver } from '#agent/features/tasks/task.ts';
import type { RunAllRequest } from '#agent/features/tasks/tasks.ts';
import { apart, introduce, makeSwitch, plug } from '#bench/membership/lan.ts';
import { robonetCluster } from '#bench/membership/robonet.ts';
import { pidsOf, processorMs } from '#bench/processor-time.ts';
import { median } from '#bench/statistics.ts';
import { runChecked } from '#test/lan/lab/command.ts';
import { LAB_DIRECTORY } from '#test/lan/lab/outer-namespace.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import { useEveryFeature } from './every-feature.ts';
import type { ScatterRow } from './scatter.ts';

const AGENTS = `robonet-linux-x64 agent --state-dir ${LAB_DIRECTORY}/scatter`;
const JOINED_MS_MAX = 120_000;
const CALM_LOOK_MS = 250;
const CALM_MS_MAX = 5_000;
const REST_MS = 2_000;
const [, , count = '50', rounds = '5'] = process.argv;
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

await makeSwitch();
const ports = await Promise.all(Array.from({ length: Number(count) }, (_, index) => plug(index).then(apart)));
await introduce(ports);
const cluster = robonetCluster(`${LAB_DIRECTORY}/scatter`);
try {
  for (const [index, port] of ports.entries()) {
    await cluster.start(port);
    const isMember = async (): Promise<boolean> => (await cluster.clientOf(port).call('status', {})).mesh !== null;
    // A handshake can time out while all agents share this machine's processors.
    await waitFor(`${port.name} has joined`, { withinMs: JOINED_MS_MAX }, async () => (await isMember()) || cluster.join(port).then(() => true));
    await calm();
    if ((index + 1) % 5 === 0) process.stderr.write(`scatter: ${String(index + 1)} have joined\n`);
  }
  const [first] = ports;
  if (first === undefined) throw new Error('there is nobody to ask');
  const client = cluster.clientOf(first);
  await allUp(client, ports.length);
  const rows = [
    await measure('`robonet ask load`', () => ask(client, 'load')),
    await measure('`robonet ask inventory`', () => ask(client, 'inventory')),
    await measure('`robonet run --all -- true`', () => runAll(client)),
  ];
  process.stdout.write(`${JSON.stringify(rows)}\n`);
  // The store needs a second node with its key.
  for (const { name } of ports.slice(1, 3)) await runChecked([robonetProgram(), '--socket', client.path, 'node', 'verify', name]);
  await useEveryFeature(client.path, LAB_DIRECTORY);
  await allUp(client, ports.length);
} finally {
  await cluster.stop();
}

/** A newcomer shakes hands with everybody, all on this machine's processors: the next one comes when they take less than one of them again. */
async function calm(): Promise<void> {
  const pids = pidsOf(AGENTS);
  for (let waited = 0; waited < CALM_MS_MAX; waited += CALM_LOOK_MS) {
    const before = processorMs(pids);
    await pause(CALM_LOOK_MS);
    if (processorMs(pids) - before < CALM_LOOK_MS) return;
  }
}

async function allUp(client: AgentClient, nodes: number): Promise<void> {
  const since = Date.now();
  for (;;) {
    const up = (await client.call('status', {})).nodes.filter(({ liveness, self }) => self || liveness === 'up').length;
    if (up === nodes) return;
    if (Date.now() - since > JOINED_MS_MAX) throw new Error(`only ${String(up)} of ${String(nodes)} are up`);
    await pause(REST_MS);
  }
}

async function measure(what: string, once: () => Promise<number>): Promise<ScatterRow> {
  const pids = pidsOf(AGENTS);
  const took: number[] = [];
  const cpu: number[] = [];
  let answered = Infinity;
  for (let round = 0; round <= Number(rounds); round += 1) {
    await pause(REST_MS);
    const [beganAt, cpuBefore] = [performance.now(), processorMs(pids)];
    const answers = await once();
    if (round === 0) continue; // links know their peers, programs are in memory
    took.push(performance.now() - beganAt);
    cpu.push(processorMs(pids) - cpuBefore);
    answered = Math.min(answered, answers);
  }
  return { what, nodes: ports.length, answered, ms: median(took), worstMs: Math.max(...took), cpuMs: median(cpu) };
}

async function ask(client: AgentClient, question: string): Promise<number> {
  const outcomes = await client.call('ask', { question, needs: '', on: [], deadlineMs: 30_000 }, { timeoutMs: 40_000 });
  return outcomes.filter(({ kind }) => kind === 'answered').length;
}

async function runAll(client: AgentClient): Promise<number> {
  const request: RunAllRequest = {
    command: ['true'],
    environment: {},
    timeoutMs: 60_000,
    memoryBytes: null,
    input: false,
    needs: '',
    on: [],
    among: null,
  };
  const { tasks } = await client.call('run-all', request, { timeoutMs: 60_000 });
  const ends = await Promise.all(
    tasks.map(async (started) => {
      let task: typeof started | null = started;
      while (task !== null && !isOver(task)) ({ task } = await client.call('task-read', { task: task.id, offset: task.outputBytes, waitMs: 10_000 }));
      return task?.exitCode;
    }),
  );
  return ends.filter((code) => code === 0).length;
}
