/** Inside the lab: `fencing.ts FAULTS MESHES`. Partitions or freezes the floating address's holder, and watches the addresses in each node's kernel. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LEASE_MS } from '#agent/features/deploy/ingress/lease.ts';
import type { RunningCommand } from '#test/lan/lab/command.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import type { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { FLOATING, type IngressLan, startLan } from './lan.ts';

export interface Fencing {
  /** The number of injected faults, by kind. */
  readonly faults: Record<string, number>;
  /** Times that a node added the address while another had it. */
  readonly overlaps: number;
  /** For each takeover, the time between one node's loss of the address and another's gain. */
  readonly gapsMs: readonly number[];
}

type Repair = () => Promise<unknown>;
type Monitors = ReadonlyMap<Host, RunningCommand>;

const signal = (node: Host, name: string): Promise<string> =>
  node.check(['systemctl', 'kill', '--kill-whom=main', `--signal=${name}`, 'robonet']);

/**
 * The faults to inject, by name. Each returns a function that repairs it. A partition also stops ARP, so only the lease
 * protects the address.
 */
const FAULTS: Record<string, (lab: Lab, node: Host, others: readonly Host[]) => Promise<Repair>> = {
  partition: async (lab, node, others) => {
    await lab.split([node], others);
    return () => lab.healAll();
  },
  'frozen agent': async (_lab, node) => {
    await signal(node, 'STOP');
    return () => signal(node, 'CONT');
  },
  'one-way partition': async (lab, node, others) => {
    for (const other of others) await lab.oneWay(node, other);
    return () => lab.healAll();
  },
};

const [count = 0, meshes = 1] = process.argv.slice(2).map(Number);
const kinds = Object.entries(FAULTS);
const faults: Record<string, number> = {};
let started = 0;

// The meshes share the faults, each on a LAN of its own. They boot in turn, because that takes most of the CPU time.
const runs: Promise<Omit<Fencing, 'faults'>>[] = [];
while (runs.length < meshes) runs.push(runFaults(await startLan()));
const results = await Promise.all(runs);
const total: Fencing = {
  faults,
  overlaps: results.reduce((sum, { overlaps }) => sum + overlaps, 0),
  gapsMs: results.flatMap(({ gapsMs }) => gapsMs),
};
process.stdout.write(`${JSON.stringify(total)}\n`);

async function runFaults({ lab, nodes, settled }: IngressLan): Promise<Omit<Fencing, 'faults'>> {
  const watch = ['ip', '-4', '-oneline', '-tshort', 'monitor', 'address'];
  const monitors = new Map(nodes.map((node) => [node, node.startOnNetwork(watch, { timeoutMs: 3_600_000 })]));
  const holderBesides = async (former?: Host): Promise<Host> => {
    const patience = { withinMs: 120_000, everyMs: 200, evidence: () => lab.evidence(nodes) };
    return (
      await waitFor('a node takes the address', patience, () =>
        [...replay(monitors).holders].find((node) => node !== former),
      )
    ).value;
  };
  try {
    await settled();
    while (started < count) {
      started += 1;
      const round = started;
      const [kind, cause] = kinds[round % kinds.length] ?? [];
      if (kind === undefined || cause === undefined) throw new Error('there is no kind of fault');
      const victim = await holderBesides();
      const others = nodes.filter((node) => node !== victim);
      const repair = await cause(lab, victim, others);
      // Every fourth fault ends around the lease's expiry, when both nodes may want the address.
      await (round % 4 === 0 ? sleep(LEASE_MS * (0.5 + Math.random() * 0.7)) : holderBesides(victim));
      await repair();
      faults[kind] = (faults[kind] ?? 0) + 1;
      const { overlaps, gapsMs } = replay(monitors);
      const sofar = `${String(overlaps)} overlaps in ${String(gapsMs.length)} takeovers`;
      process.stderr.write(`ingress-fencing: ${String(round)}, ${kind} of ${victim.name} on ${lab.bridge}; ${sofar}\n`);
    }
    await sleep(LEASE_MS);
    await holderBesides();
    if ([...monitors.values()].some(({ child }) => child.exitCode !== null || child.signalCode !== null))
      throw new Error('`ip monitor` ended early');
    return replay(monitors);
  } finally {
    for (const { child } of monitors.values()) child.kill();
    await lab.down();
  }
}

/**
 * Replays the address notifications of all nodes in time order, to find overlaps, takeover gaps and the current
 * holders. A renewal is notified like an addition.
 */
function replay(monitors: Monitors): Omit<Fencing, 'faults'> & { readonly holders: ReadonlySet<Host> } {
  const events = [...monitors].flatMap(([node, monitor]) =>
    [...monitor.stdout().matchAll(/^\[(\S+)\] (Deleted )?\d+: .* inet (\S+)\/32/gm)]
      .filter((match) => match[3] === FLOATING)
      .map(([, time = '', deleted]) => ({ node, at: Date.parse(time), isHeld: deleted === undefined })),
  );
  const holders = new Set<Host>();
  const gapsMs: number[] = [];
  let overlaps = 0;
  let last: (typeof events)[number] | undefined;
  for (const event of events.sort((a, b) => a.at - b.at)) {
    if (!event.isHeld) holders.delete(event.node);
    else if (!holders.has(event.node)) {
      if (holders.size > 0) overlaps += 1;
      else if (last !== undefined && last.node !== event.node) gapsMs.push(event.at - last.at);
      holders.add(event.node);
    }
    last = event;
  }
  return { overlaps, gapsMs, holders };
}
