/**
 * One row of the membership benchmark, run in the lab: `inside.ts robonet|serf AGENTS ROUNDS IDLE-SECONDS`. Both
 * systems get the same steps on the same network. Prints a JSON document as its last line.
 */
import { LAB_DIRECTORY } from '#test/lan/lab/outer-namespace.ts';
import { pidsOf, processorMs } from '#bench/processor-time.ts';
import { median } from '#bench/statistics.ts';
import { spread, type Spread } from './cluster.ts';
import { makeSwitch, plug, type Port, replug, sentBy, unplug } from './lan.ts';
import { robonetCluster } from './robonet.ts';
import { serfCluster } from './serf.ts';

const CALM_MS = 5_000;

const [, , system, count, rounds, idleSeconds] = process.argv;
const IDLE_MS = 1_000 * Number(idleSeconds);
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
const say = (text: string): void => void process.stderr.write(`${system ?? ''} ${count ?? ''}: ${text}\n`);

await makeSwitch();
const ports = await Promise.all(Array.from({ length: Number(count) }, (_, index) => plug(index)));
const cluster = system === 'serf' ? serfCluster() : robonetCluster(`${LAB_DIRECTORY}/membership`);
const [first, ...others] = ports;
const newcomer = ports.at(-1);
if (first === undefined || newcomer === undefined) throw new Error('at least two agents are needed');

for (const port of ports) await cluster.start(port);
await cluster.watch(true);
say('all run');
// Join in sequence: all agents share this machine's cores, and concurrent handshakes would time out and be repeated.
for (const port of others.slice(0, -1)) {
  await cluster.join(port);
  await cluster.settle?.(port);
}
await pause(CALM_MS);
const joinedAt = Date.now();
const joining = cluster.join(newcomer);
const joined = await spread(cluster, ports.slice(0, -1), newcomer, 'up', joinedAt);
await joining;
say(`joined: ${JSON.stringify(joined)}`);

const killed: Spread[] = [];
const silent: Spread[] = [];
for (let round = 0; round < Number(rounds); round += 1) {
  const victim = victimOf(round);
  const rest = ports.filter((port) => port !== victim);
  await pause(CALM_MS + round * 370);
  const killedAt = Date.now();
  await cluster.kill(victim);
  killed.push(await spread(cluster, rest, victim, 'down', killedAt));
  const restartedAt = Date.now();
  await cluster.restart(victim);
  await spread(cluster, rest, victim, 'up', restartedAt);
  await pause(CALM_MS + round * 370);
  const unpluggedAt = Date.now();
  await unplug(victim);
  silent.push(await spread(cluster, rest, victim, 'down', unpluggedAt));
  const replugedAt = Date.now();
  await replug(victim);
  await spread(cluster, rest, victim, 'up', replugedAt);
  say(`round ${String(round + 1)}: killed ${JSON.stringify(killed.at(-1))}, silent ${JSON.stringify(silent.at(-1))}`);
}

await cluster.watch(false);
await pause(2 * CALM_MS);
const before = await Promise.all(ports.map(sentBy));
const pids = pidsOf(system === 'serf' ? '^serf agent' : 'robonet-linux-x64 agent');
const cpuBefore = processorMs(pids);
await pause(IDLE_MS);
const after = await Promise.all(ports.map(sentBy));
const perSecond = (of: 'packets' | 'bytes'): number =>
  median(after.map((traffic, index) => ((traffic[of] - (before[index]?.[of] ?? 0)) * 1_000) / IDLE_MS));
const cpuPercent = (processorMs(pids) - cpuBefore) / IDLE_MS / ports.length / 0.01;
const row = {
  system,
  agents: ports.length,
  joined,
  killed: middle(killed),
  silent: middle(silent),
  packetsPerSecond: perSecond('packets'),
  bytesPerSecond: perSecond('bytes'),
  cpuPercent,
};
await cluster.stop();
process.stdout.write(`${JSON.stringify(row)}\n`);

function victimOf(round: number): Port {
  const victim = others[round % others.length];
  if (victim === undefined) throw new Error('nobody is left');
  return victim;
}

function middle(spreads: readonly Spread[]): Spread {
  return { firstMs: median(spreads.map(({ firstMs }) => firstMs)), allMs: median(spreads.map(({ allMs }) => allMs)) };
}
