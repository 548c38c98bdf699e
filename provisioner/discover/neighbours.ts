/** The operating system's neighbour (ARP) table: machines that this one has recently talked to. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { localSystem } from '#provisioner/os/local-system.ts';
import type { Session } from '#provisioner/ssh/session.ts';
import type { Sighting } from './sighting.ts';

/**
 * Reads the ARP table of all interfaces. Returns nothing if the table cannot be read, since a scan has other sources.
 */
export async function readNeighbours(here: Session): Promise<readonly Sighting[]> {
  for (const argv of localSystem.neighbourCommands) {
    try {
      const result = await here.run({ argv, timeoutMs: 3_000 });
      if (result.exitCode === 0) return parseNeighbours(result.stdout);
    } catch (error) {
      if (!isFault(error, ERROR_CODE.hostCommandTimeout)) throw error;
    }
  }
  return [];
}

/** Parse `ip neigh`, /proc/net/arp, or `arp` of macOS or Windows in any language: each has an address and a MAC per line. */
export function parseNeighbours(text: string): readonly Sighting[] {
  return text.split('\n').flatMap((line): readonly Sighting[] => {
    const address = /\b\d{1,3}(\.\d{1,3}){3}\b/.exec(line)?.[0];
    const octets = /\b[0-9a-f]{1,2}([:-][0-9a-f]{1,2}){5}\b/.exec(line.toLowerCase())?.[0].split(/[:-]/);
    if (address === undefined || octets === undefined || /\b(FAILED|INCOMPLETE|0x0)\b/.test(line)) return [];
    // macOS omits leading zeros; macOS and Windows also list broadcast and multicast addresses.
    const mac = octets.map((octet) => octet.padStart(2, '0')).join(':');
    return mac === '00:00:00:00:00:00' || Number.parseInt(mac, 16) % 2 === 1
      ? []
      : [{ kind: 'neighbour', address, mac }];
  });
}
