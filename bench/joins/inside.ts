/** One row of the join benchmark, run inside the lab's namespace: `inside.ts AGENTS`. Prints a JSON document as its last line. */
import { setTimeout as wait } from 'node:timers/promises';
import { introduce, makeSwitch, plug, type Port } from '#bench/membership/lan.ts';
import { robonetCluster } from '#bench/membership/robonet.ts';
import { pidsOf, processorMs } from '#bench/processor-time.ts';
import { median } from '#bench/statistics.ts';
import { LAB_DIRECTORY } from '#test/lan/lab/outer-namespace.ts';
import type { JoinRow } from './run.ts';

const PATIENCE_MS = 180_000;
const agents = Number(process.argv[2]);

await makeSwitch();
const ports = await Promise.all(Array.from({ length: agents + 1 }, (_, index) => plug(index)));
await introduce(ports);
const [founder, ...joiners] = ports;
if (founder === undefined || joiners.length === 0) throw new Error('at least one agent must join');
const cluster = robonetCluster(`${LAB_DIRECTORY}/joins`);
for (const port of ports) await cluster.start(port);
const { token } = await cluster
  .clientOf(founder)
  .call('invite', { role: 'member', uses: agents, expiresInMs: 600_000, label: null });

const pids = pidsOf('robonet-linux-x64 agent');
const cpuBefore = processorMs(pids);
const since = Date.now();
const joins = await Promise.allSettled(
  joiners.map((port) =>
    cluster.clientOf(port).call('join', { mode: 'token', token, peers: [] }, { timeoutMs: PATIENCE_MS }),
  ),
);
const admittedMs = Date.now() - since;
for (const join of joins) if (join.status === 'rejected') process.stderr.write(`${String(join.reason)}\n`);
const links: number[] = [];
for (const port of ports) links.push(await linksOnceConverged(port));
const row: JoinRow = {
  agents,
  admitted: joins.filter(({ status }) => status === 'fulfilled').length,
  admittedMs,
  convergedMs: Date.now() - since,
  links: median(links),
  cpuMsPerAgent: (processorMs(pids) - cpuBefore) / ports.length,
};
await cluster.stop();
process.stdout.write(`${JSON.stringify(row)}\n`);

/** Waits until the agent sees every node online with its capabilities, and returns its number of open links. */
async function linksOnceConverged(port: Port): Promise<number> {
  for (;;) {
    const { nodes } = await cluster.clientOf(port).call('status', {}, { timeoutMs: PATIENCE_MS });
    const known = nodes.filter(({ liveness, capabilities }) => liveness === 'up' && capabilities !== null).length;
    if (known === ports.length) return nodes.filter(({ link }) => link === 'open').length;
    if (Date.now() - since > PATIENCE_MS)
      throw new Error(`${port.name} knows ${String(known)} of ${String(ports.length)} members`);
    await wait(500);
  }
}
