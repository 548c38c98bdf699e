/** The ports on which the programs of a network namespace listen, from /proc. */
import { readFileSync } from 'node:fs';
import type { PortRange, PublishedPort } from './container-spec.ts';
import { readProc } from './processes.ts';
import { runAsRoot } from './root-script.ts';

type Protocol = 'tcp' | 'udp';

export interface Listener {
  readonly port: number;
  readonly protocol: Protocol;
  readonly isLoopback: boolean;
  /** The bound IP address as /proc prints it: hexadecimal, in little-endian words. */
  readonly address: string;
  readonly uid: number;
  readonly inode: string;
}

/** The state of a listening TCP socket, and of a UDP socket without a peer. */
const WAITING = { tcp: '0A', udp: '07' };
/** 127.0.0.0/8, also mapped into IPv6, and ::1, in little-endian words. */
const LOOPBACK = /^(?:(?:0{16}FFFF0000)?\w{6}7F|0{24}01000000)$/;

export function listenersIn(table: string, protocol: Protocol): readonly Listener[] {
  return table.split('\n').flatMap((line) => {
    const [, local = '', , state, , , , uid, , inode = ''] = line.trim().split(/\s+/);
    if (state !== WAITING[protocol]) return [];
    const [address = '', hexPort = ''] = local.split(':');
    const port = Number.parseInt(hexPort, 16);
    return { port, protocol, isLoopback: LOOPBACK.test(address), address, uid: Number(uid), inode };
  });
}

/** Lists the listening sockets in a process's network namespace. `process` is a process ID or `self`. */
export function listenersOf(process: string, protocols: readonly Protocol[] = ['tcp', 'udp']): readonly Listener[] {
  const counts = socketCountsOf(process).split(',');
  const read = (name: string): string => {
    // Reading even an empty table of TCP sockets takes the kernel several milliseconds.
    if (counts.includes(`${name.toUpperCase()}: inuse 0`)) return '';
    try {
      return readFileSync(`/proc/${process}/net/${name}`, 'latin1');
    } catch (error) {
      // The process has ended, or the kernel has no IPv6.
      if (['ENOENT', 'ESRCH', 'EINVAL'].includes((error as NodeJS.ErrnoException).code ?? '')) return '';
      throw error;
    }
  };
  return protocols.flatMap((protocol) => listenersIn(read(protocol) + read(`${protocol}6`), protocol));
}

/** The TCP ports of a service's containers in the host's network, except those of the containers `others`. */
export async function hostPortsIn(
  service: string,
  addresses: 'any' | 'wildcard',
  others: readonly string[] = [],
): Promise<readonly number[]> {
  const lines = (await runAsRoot({ script: 'ss -Hltn --cgroup', words: [] })).split('\n');
  const prefix = `/robonet-container-${service}.`;
  const own = lines.filter(
    (line) => line.includes(prefix) && !others.some((name) => line.includes(`${prefix}${name}.service`)),
  );
  const socket = addresses === 'any' ? /:(\d+)\s/ : /\s(?:\*|0\.0\.0\.0):(\d+)\s/;
  return own
    .flatMap((line) => socket.exec(line)?.[1] ?? [])
    .map(Number)
    .sort((a, b) => a - b);
}

/**
 * Returns the counts of TCP and UDP sockets in a process's network namespace. Counts are cheap to read, while listing
 * sockets scans the kernel's table for all namespaces.
 */
export function socketCountsOf(process: string): string {
  const counts = readProc(`/proc/${process}/net/sockstat`) + readProc(`/proc/${process}/net/sockstat6`);
  return counts.match(/(?:TCP|UDP)6?: inuse \d+/g)?.join() ?? '';
}

/** Whether this listener prevents binding the published port. Specific IPv6 addresses are not compared. */
export function isInTheWay(listener: Listener, { port, protocol, address = '0.0.0.0' }: PublishedPort): boolean {
  if (listener.port !== port || listener.protocol !== protocol) return false;
  if (address === '0.0.0.0' || /^0+$/.test(listener.address)) return true;
  return Buffer.from(listener.address, 'hex').reverse().join('.') === address;
}

/**
 * Returns why a container is unreachable on all its published ports, or undefined. One working port is enough, because
 * many images use some ports only after their setup.
 */
export function whyUnreachable(published: readonly PortRange[], listeners: readonly Listener[]): string | undefined {
  const isPublished = ({ port, protocol }: Listener): boolean =>
    published.some((range) => range.protocol === protocol && port >= range.first && port < range.first + range.count);
  const matching = listeners.filter(isPublished);
  if (published.length === 0 || matching.some(({ isLoopback }) => !isLoopback)) return undefined;
  if (matching[0] !== undefined) return `listens on port ${String(matching[0].port)} only at its loopback address`;
  const others = listeners.flatMap(({ port, protocol, isLoopback }) =>
    protocol === 'tcp' && !isLoopback ? [port] : [],
  );
  const shown = (ports: readonly number[]): string => [...new Set(ports)].slice(0, 3).join(' or ');
  return `does not listen on port ${shown(published.map(({ first }) => first))}${others.length === 0 ? '' : `, but on ${shown(others)}`}`;
}
