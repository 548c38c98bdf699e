/**
 * Looks up a network interface's vendor by the prefix of its MAC address (makers.json, mostly from the IEEE's
 * registry).
 */
import makers from './makers.json' with { type: 'json' };

const byPrefix = new Map(Object.entries(makers));
/** The prefix lengths to try, in hexadecimal digits. The IEEE assigns prefixes of 36, 28 and 24 bits. */
const PREFIX_DIGITS = [9, 7, 6];

/** Returns the vendor of a MAC address, or null if it is unknown, as for random and locally administered addresses. */
export function makerOf(mac: string): string | null {
  const digits = mac.toLowerCase().replaceAll(':', '');
  return PREFIX_DIGITS.flatMap((count) => byPrefix.get(digits.slice(0, count)) ?? [])[0] ?? null;
}
