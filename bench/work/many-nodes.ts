/**
 * The scatter benchmark, run in the lab: `many-nodes.ts NODES ROUNDS`. It starts built agents, each in its own network
 * namespace, and sends requests for all nodes through the first agent's local API.
 */
import type { AgentClient } from '#agent/api/client.ts';
import { isOver } from '#agent/features/work/tasks/public/task.ts';
import type { RunAllRequest } from '#agent/features/work/tasks/public/run-all-request.ts';
import { apart, introduce, makeSwitch, plug, type Port } from '#bench/membership/lan.ts';
import { robonetCluster } from '#bench/membership/robonet.ts';
import { pidsOf, processorMs } from '#bench/processor-time.ts';
import { median } from '#bench/statistics.ts';
import { MEMBERSHIP_LIMITS } from '#mesh/membership/limits.ts';
import { SWIM_LIMITS } from '#mesh/membership/swim/limits.ts';
import { LAB_DIRECTORY } from '#test/lan/lab/outer-namespace.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { useEveryFeature } from './every-feature.ts';
import type { Scatter, ScatterRow } from './scatter.ts';

const AGENTS = `robonet-linux-x64 agent --state-dir ${LAB_DIRECTORY}/scatter`;
const JOINED_MS_MAX = 120_000;
const JOINS_AT_ONCE = 3;
const CALM_LOOK_MS = 250;
const CALM_CORES = 1.6;
const CALM_MS_MAX = { join: 15_000, command: 20_000 };
const REST_MS = 2_000;
const COMMAND_LOOK_MS = 5_000;
const IDLE_LOOK_MS = 30_000;
const [, , count = '50', rounds = '5'] = process.argv;
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

await makeSwitch();
const ports = await Promise.all(Array.from({ length: Number(count) }, (_, index) => plug(index).then(apart)));
await introduce(ports);
const cluster = robonetCluster(`${LAB_DIRECTORY}/scatter`);
try {
  const [first] = ports;
  if (first === undefined) throw new Error('there is nobody to ask');
  for (const port of ports) await cluster.start(port);
  await calm(CALM_MS_MAX.command, REST_MS);
  for (let joined = 1; joined < ports.length; joined += JOINS_AT_ONCE) {
    const batch = ports.slice(joined, joined + JOINS_AT_ONCE);
    await Promise.all(batch.map(join));
    await calm(CALM_MS_MAX.join, CALM_LOOK_MS);
    process.stderr.write(`scatter: ${String(joined + batch.length)} have joined\n`);
  }
  const client = cluster.clientOf(first);
  // Each join changes the rings. The links to former neighbours close when they are idle.
  if (ports.length > SWIM_LIMITS.fullViewMembersMax) await pause(MEMBERSHIP_LIMITS.idleLinkMs);
  await allUp(client, ports.length);
  await calm(CALM_MS_MAX.command, IDLE_LOOK_MS);
  const idleCores = await coresInUse(IDLE_LOOK_MS);
  process.stderr.write(`scatter: ${idleCores.toFixed(2)} cores in use while idle\n`);
  const rows = [
    await measure('`robonet ask load`', () => ask(client, 'load')),
    await measure('`robonet ask inventory`', () => ask(client, 'inventory')),
    await measure('`robonet run --all -- true`', () => runAll(client)),
  ];
  process.stderr.write(`scatter: ${JSON.stringify(rows)}\n`);
  const otherVoterSockets = async (): Promise<string[]> => {
    const voters = (await client.call('status', {})).nodes.filter(({ voter, self }) => voter && !self);
    return ports
      .filter((port) => voters.some(({ name }) => name === port.name))
      .map((port) => cluster.clientOf(port).path);
  };
  const last = ports.at(-1) ?? first;
  const newest = { name: last.name, socket: cluster.clientOf(last).path };
  const uses = await useEveryFeature(
    { socket: client.path, newest, otherVoterSockets, rest: () => calm(CALM_MS_MAX.command, COMMAND_LOOK_MS) },
    LAB_DIRECTORY,
  );
  process.stdout.write(`${JSON.stringify({ rows, idleCores, uses } satisfies Scatter)}\n`);
} finally {
  await cluster.stop();
}

/**
 * Joins an agent to the mesh, with retries, because a handshake can time out while all agents share this machine's
 * processors.
 */
async function join(port: Port): Promise<void> {
  const isMember = async (): Promise<boolean> => (await cluster.clientOf(port).call('status', {})).mesh !== null;
  const attempt = async (): Promise<boolean> => (await isMember()) || cluster.join(port).then(() => true);
  await waitFor(`${port.name} has joined`, { withinMs: JOINED_MS_MAX }, attempt);
}

async function coresInUse(forMs: number): Promise<number> {
  const pids = pidsOf(AGENTS);
  const startedAt = performance.now();
  const before = processorMs(pids);
  await pause(forMs);
  return (processorMs(pids) - before) / (performance.now() - startedAt);
}

/**
 * Waits, for at most `msMax`, until the agents use little CPU. They share this machine's processors, so each step waits
 * for the previous step's work.
 */
async function calm(msMax: number, lookMs: number): Promise<void> {
  for (let waited = 0; waited < msMax; waited += lookMs) if ((await coresInUse(lookMs)) < CALM_CORES) return;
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
    await calm(CALM_MS_MAX.command, REST_MS);
    const beganAt = performance.now();
    const cpuBefore = processorMs(pids);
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
      while (task !== null && !isOver(task))
        ({ task } = await client.call('task-read', { task: task.id, offset: task.outputBytes, waitMs: 10_000 }));
      return task?.exitCode;
    }),
  );
  return ends.filter((code) => code === 0).length;
}
