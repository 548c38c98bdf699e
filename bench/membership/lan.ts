/**
 * The wire of the membership benchmark: one switch, and for each agent a network namespace of its own with an address. Lives
 * inside the lab's throw-away namespace.
 */
import { makeNamespace, plugCard, setCable, type Card } from '#test/lan/lab/host/link.ts';
import { runChecked } from '#test/lan/lab/command.ts';

const BRIDGE = 'bench';

/** The place of one agent. */
export interface Port {
  readonly name: string;
  readonly address: string;
  readonly card: Card;
  /** What precedes a command that runs there. */
  readonly inside: readonly string[];
}

/** What an agent has sent. */
export interface Traffic {
  readonly packets: number;
  readonly bytes: number;
}

/** The switch; the benchmark itself is plugged into it, too. */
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

/** With processes of its own, as a machine has: what an agent ends there, by user, is not the commands of its neighbours. */
export function apart(port: Port): Port {
  return { ...port, inside: [...port.inside, 'unshare', '--pid', '--mount-proc', '--kill-child'] };
}

/** All namespaces share the kernel's one table of learnt neighbours, 1 024 as a rule, which 33 machines fill. Fixed entries do not count. */
export async function introduce(ports: readonly Port[]): Promise<void> {
  for (const port of ports) {
    const others = ports.filter((other) => other !== port);
    const lines = others.map(
      ({ address, card }) => `neigh replace ${address} lladdr ${card.mac} dev ${port.card.name} nud permanent\n`,
    );
    await runChecked(['ip', '-netns', port.name, '-batch', '-'], { stdin: lines.join('') });
  }
}

/** The cable is pulled: nothing is said any more, and nothing refused. */
export async function unplug({ card }: Port): Promise<void> {
  await setCable(card, false);
}

export async function replug({ card }: Port): Promise<void> {
  await setCable(card, true);
}

/** As the switch counts it, whole Ethernet frames: what a card sends its port receives. */
export async function sentBy({ card }: Port): Promise<Traffic> {
  const { stdout } = await runChecked(['ip', '-json', '-statistics', 'link', 'show', 'dev', card.port]);
  const [port] = JSON.parse(stdout) as readonly { readonly stats64: { readonly rx: Traffic } }[];
  if (port === undefined) throw new Error(`there is no port ${card.port}`);
  return port.stats64.rx;
}
