/**
 * Reads MAC addresses from the kernel's neighbour table (/proc/net/arp), which has no IPv6 entries. They can be spoofed, so they are used only to count
 * machines.
 */
import { readFileSync } from 'node:fs';
import { trySystemCall } from '#core/node/try-system-call.ts';

const PATH = '/proc/net/arp';
/** How long the table is cached. */
const FRESH_MS = 1_000;
/** How long a miss is cached. It is short, because the kernel learns an address just before it is looked up here. */
const MISS_MS = 10;
const COMPLETE = 0x2;

/**
 * Parses the text of /proc/net/arp into MAC addresses by IP address, skipping incomplete entries. If several interfaces
 * list an address, the first entry is used.
 */
export function parseNeighbours(text: string): ReadonlyMap<string, string> {
  const macs = new Map<string, string>();
  for (const line of text.split('\n').slice(1)) {
    const [host, , flags, mac] = line.trim().split(/\s+/);
    if (host === undefined || flags === undefined || mac === undefined || macs.has(host)) continue;
    if ((Number.parseInt(flags, 16) & COMPLETE) === 0 || !/^[0-9a-f]{2}(?::[0-9a-f]{2}){5}$/i.test(mac)) continue;
    macs.set(host, mac.toLowerCase());
  }
  return macs;
}

export class NeighbourTable {
  #macs: ReadonlyMap<string, string> = new Map();
  #readAt = Number.NEGATIVE_INFINITY;

  /** The MAC address of a host; null if unknown. */
  macOf(host: string, now = performance.now()): string | null {
    const age = now - this.#readAt;
    if (age >= FRESH_MS || (age >= MISS_MS && !this.#macs.has(host))) {
      this.#macs = readTable();
      this.#readAt = now;
    }
    return this.#macs.get(host) ?? null;
  }
}

// Without /proc/net/arp, as in a sandbox, the table is empty and machines are distinguished by IP address alone.
function readTable(): ReadonlyMap<string, string> {
  return parseNeighbours(trySystemCall(() => readFileSync(PATH, 'latin1')) ?? '');
}
