/**
 * The network of the membership benchmark: one switch, and a network namespace with an address for each agent. It
 * exists inside the lab's temporary namespace.
 */
import { makeNamespace, plugCard, setCable, type Card } from '#test/lan/lab/host/link.ts';
import { runChecked } from '#test/lan/lab/command.ts';

const BRIDGE = 'bench';

/** One agent's port on the switch, with its network namespace and address. */
export interface Port {
  readonly name: string;
  readonly address: string;
  readonly card: Card;
  /** The command prefix that runs a program in this port's network namespace. */
  readonly inside: readonly string[];
}

/** What an agent has sent. */
export interface Traffic {
  readonly packets: number;
  readonly bytes: number;
}

/** Creates the switch, and gives the benchmark's own process an address on it. */
export async function makeSwitch(): Promise<void> {
  await runChecked([
    'ip',
    'link',
    'add',
    BRIDGE,
    'type',
    'bridge',
    'stp_state',
    '0',
    'forward_delay',
    '0',
    'mcast_snooping',
    '0',
  ]);
  await runChecked(['ip', 'addr', 'add', '10.78.0.254/16', 'dev', BRIDGE]);
  await runChecked(['ip', 'link', 'set', BRIDGE, 'up']);
}

export async function plug(index: number): Promise<Port> {
  const name = `a${String(index)}`;
  const address = `10.78.1.${String(index + 1)}`;
  const mac = `02:00:00:00:01:${(index + 1).toString(16).padStart(2, '0')}`;
  const card: Card = { name: 'eth0', mac, address: `${address}/16`, port: `p-${name}` };
  await makeNamespace(name);
  await plugCard(name, BRIDGE, card);
  return { name, address, card, inside: ['ip', 'netns', 'exec', name] };
}

/**
 * Returns the port with its own process namespace, as a real machine has, so that an agent that kills a user's
 * processes does not hit those of its neighbours.
 */
export function apart(port: Port): Port {
  return { ...port, inside: [...port.inside, 'unshare', '--pid', '--mount-proc', '--kill-child'] };
}

/**
 * Gives every namespace static ARP entries for the other ports. All namespaces share the kernel's table of learnt
 * neighbours, usually 1,024 entries, which 33 machines fill. Static entries do not count.
 */
export async function introduce(ports: readonly Port[]): Promise<void> {
  for (const port of ports) {
    const others = ports.filter((other) => other !== port);
    const lines = others.map(
      ({ address, card }) => `neigh replace ${address} lladdr ${card.mac} dev ${port.card.name} nud permanent\n`,
    );
    await runChecked(['ip', '-netns', port.name, '-batch', '-'], { stdin: lines.join('') });
  }
}

/** Disconnects a port's cable, so that packets are dropped without any error reply. */
export async function unplug({ card }: Port): Promise<void> {
  await setCable(card, false);
}

export async function replug({ card }: Port): Promise<void> {
  await setCable(card, true);
}

/** Returns the traffic that an agent has sent, in whole Ethernet frames, as its switch port counts it. */
export async function sentBy({ card }: Port): Promise<Traffic> {
  const { stdout } = await runChecked(['ip', '-json', '-statistics', 'link', 'show', 'dev', card.port]);
  const [port] = JSON.parse(stdout) as readonly { readonly stats64: { readonly rx: Traffic } }[];
  if (port === undefined) throw new Error(`there is no port ${card.port}`);
  return port.stats64.rx;
}
