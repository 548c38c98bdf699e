/** Inside the lab: `fencing.ts FAULTS`. Partitions or freezes the floating address's holder, and watches the addresses in each node's kernel. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LEASE_MS } from '#agent/features/ingress/lease.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { FLOATING, startLan } from './lan.ts';

export interface Fencing {
  /** By kind. */
  readonly faults: Record<string, number>;
  readonly takeovers: number;
  /** Times that a node added the address while another had it. */
  readonly overlaps: number;
  /** The shortest time between one node's loss of the address and another's gain. */
  readonly gapMsMin: number;
}

const { lab, nodes, settled } = await startLan();
const monitors = nodes.map((node) => ({
  node,
  monitor: node.startOnNetwork(['ip', '-4', '-oneline', '-tshort', 'monitor', 'address'], { timeoutMs: 3_600_000 }),
}));
const signal = (node: Host, name: string): Promise<string> => node.check(['systemctl', 'kill', '--kill-whom=main', `--signal=${name}`, 'robonet']);
const others = (node: Host): Host[] => nodes.filter((each) => each !== node);

/** Each returns the repair. A partition also stops ARP, so only the lease protects the address. */
const FAULTS: Record<string, (node: Host) => Promise<() => Promise<unknown>>> = {
  partition: async (node) => (await lab.split([node], others(node)), () => lab.healAll()),
  'frozen agent': async (node) => (await signal(node, 'STOP'), () => signal(node, 'CONT')),
  'one-way partition': async (node) => {
    for (const other of others(node)) await lab.oneWay(node, other);
    return () => lab.healAll();
  },
};

try {
  await settled();
  const faults: Record<string, number> = {};
  for (let round = 0; round < Number(process.argv[2]);)
    for (const [kind, cause] of Object.entries(FAULTS).slice(0, Number(process.argv[2]) - round)) {
      const victim = await holderBesides(undefined);
      const repair = await cause(victim);
      // Every fourth fault ends around the lease's expiry, when both nodes may want the address.
      await (round % 4 === 3 ? sleep(LEASE_MS * (0.5 + Math.random() * 0.7)) : holderBesides(victim));
      await repair();
      faults[kind] = (faults[kind] ?? 0) + 1;
      round += 1;
      process.stderr.write(`ingress-fencing: ${String(round)}, ${kind} of ${victim.name}; ${String(history().overlaps)} overlaps\n`);
    }
  await holderBesides(undefined);
  const { takeovers, overlaps, gapMsMin } = history();
  process.stdout.write(`${JSON.stringify({ faults, takeovers, overlaps, gapMsMin } satisfies Fencing)}\n`);
} finally {
  for (const { monitor } of monitors) monitor.child.kill();
  await lab.down();
}

async function holderBesides(former: Host | undefined): Promise<Host> {
  const patience = { withinMs: 120_000, everyMs: 200, evidence: () => lab.evidence() };
  return (await waitFor('a node takes the address', patience, () => [...history().holders].find((node) => node !== former))).value;
}

/** Replays the kernels' notifications in the order of their times. A renewal is notified like an addition. */
function history(): Omit<Fencing, 'faults'> & { readonly holders: ReadonlySet<Host> } {
  const events = monitors.flatMap(({ node, monitor }) =>
    [...monitor.stdout().matchAll(/^\[(\S+)\] (Deleted )?\d+: .* inet (\S+)\/32/gm)]
      .filter((match) => match[3] === FLOATING)
      .map(([, time = '', deleted]) => ({ node, at: Date.parse(time), isHeld: deleted === undefined })),
  );
  const holders = new Set<Host>();
  let [takeovers, overlaps, gapMsMin] = [0, 0, Infinity];
  let last: (typeof events)[number] | undefined;
  for (const event of events.sort((a, b) => a.at - b.at)) {
    if (!event.isHeld) holders.delete(event.node);
    else if (!holders.has(event.node)) {
      if (holders.size > 0) overlaps += 1;
      if (last !== undefined && last.node !== event.node) [takeovers, gapMsMin] = [takeovers + 1, Math.min(gapMsMin, event.at - last.at)];
      holders.add(event.node);
    }
    last = event;
  }
  return { takeovers, overlaps, gapMsMin, holders };
}
