import { runChecked } from '#test/lan/lab/command.ts';
import type { Host } from '#test/lan/lab/host/host.ts';

/** Limits the traffic towards a host to 100 Mbit/s, like a port of a small switch. It lasts until the host's power is cut. */
export async function slowLink(host: Host): Promise<void> {
  const limit = ['tbf', 'rate', '100mbit', 'burst', '64kb', 'latency', '100ms'];
  await runChecked(['tc', 'qdisc', 'add', 'dev', host.card.port, 'root', ...limit]);
}
