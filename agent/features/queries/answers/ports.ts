/** What this machine itself says of its TCP ports: half of the answer. The other half is seen from outside, and added by whoever asks (../outside.ts). */
import { openFacts } from '#agent/features/hardware/facts/facts-root.ts';
import type { Answerer } from './answer.ts';
import { listenersOf } from './listeners.ts';
import { WELL_KNOWN_PORTS } from './well-known-ports.ts';

/** How the machine's own word begins; the addresses follow. */
export const LISTENS_ON = 'listens on ';

export const ports: Answerer = () => {
  const addresses = new Map<number, Set<string>>();
  // Also where a folder stands in for the board: others knock at the machine that there really is.
  for (const { kind, port, address } of listenersOf(openFacts(null))) if (kind === 'tcp') addresses.set(port, (addresses.get(port) ?? new Set()).add(address));
  return [...addresses]
    .sort(([a], [b]) => a - b)
    .map(([port, on]) => ({
      port: `tcp ${String(port)}`,
      service: WELL_KNOWN_PORTS.get(port) ?? null,
      state: `${LISTENS_ON}${[...on].sort().join(', ')}`,
      from: null,
    }));
};
