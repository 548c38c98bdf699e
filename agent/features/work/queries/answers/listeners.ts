/** Lists listening sockets as the kernel reports them. An intruder with root could hide from this list. */
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';

/** A listening socket. */
export interface Listener {
  readonly kind: 'tcp' | 'udp';
  readonly port: number;
  /** `0.0.0.0` and `::` stand for all addresses. */
  readonly address: string;
  readonly inode: string;
}

/** States of such sockets in `/proc/net`. */
const LISTENS = { tcp: '0A', udp: '07' } as const;

/** Sockets bound to loopback are left out. */
export function listenersOf(facts: Pick<FactsRoot, 'text'>): readonly Listener[] {
  return (['tcp', 'udp'] as const).flatMap((kind) =>
    [`/proc/net/${kind}`, `/proc/net/${kind}6`]
      .flatMap((file) => (facts.text(file) ?? '').split('\n').slice(1))
      .flatMap((line): readonly Listener[] => {
        const { 1: local = '', 3: state, 9: inode = '' } = line.trim().split(/\s+/);
        const [hex = '', port = ''] = local.split(':');
        if (state !== LISTENS[kind]) return [];
        const address = addressOf(hex);
        return address.startsWith('127.') || address === '::1'
          ? []
          : [{ kind, port: Number.parseInt(port, 16), address, inode }];
      }),
  );
}

/** The kernel writes 32-bit words in host byte order. */
function addressOf(hex: string): string {
  const bytes = Buffer.from(hex, 'hex');
  if (bytes.length !== 4 && bytes.length !== 16) return '';
  bytes.swap32();
  const text = bytes.toString('hex');
  if (bytes.length === 4 || text.startsWith(`${'0'.repeat(20)}ffff`)) return [...bytes.subarray(-4)].join('.');
  return shortIpv6((text.match(/.{4}/g) ?? []).join(':'));
}

/** The canonical form of an address, without its zone. */
export function shortIpv6(address: string): string {
  return new URL(`http://[${address.replace(/%.*/, '')}]`).hostname.slice(1, -1);
}
