/** Lists listening sockets as the kernel reports them. An intruder with root could hide from this list. */
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import { listenersIn } from '#agent/platform/workloads/listening.ts';

export interface Listener {
  readonly kind: 'tcp' | 'udp';
  readonly port: number;
  /** The address that the socket is bound to; `0.0.0.0` and `::` stand for all addresses. */
  readonly address: string;
  readonly inode: string;
}

/** Returns the listening TCP and UDP sockets, except those bound to loopback. */
export function listenersOf(facts: Pick<FactsRoot, 'text'>): readonly Listener[] {
  return (['tcp', 'udp'] as const).flatMap((kind) =>
    [`/proc/net/${kind}`, `/proc/net/${kind}6`]
      .flatMap((file) => listenersIn(facts.text(file) ?? '', kind))
      .flatMap(({ isLoopback, port, address, inode }) =>
        isLoopback ? [] : { kind, port, address: addressOf(address), inode },
      ),
  );
}

/** Converts a hexadecimal address from /proc/net to text. The kernel writes it as 32-bit words in host byte order. */
function addressOf(hex: string): string {
  const bytes = Buffer.from(hex, 'hex');
  if (bytes.length !== 4 && bytes.length !== 16) return '';
  bytes.swap32();
  const text = bytes.toString('hex');
  if (bytes.length === 4 || text.startsWith(`${'0'.repeat(20)}ffff`)) return [...bytes.subarray(-4)].join('.');
  return shortIpv6((text.match(/.{4}/g) ?? []).join(':'));
}

/** Returns the canonical form of an IPv6 address, without its zone. */
export function shortIpv6(address: string): string {
  return new URL(`http://[${address.replace(/%.*/, '')}]`).hostname.slice(1, -1);
}
