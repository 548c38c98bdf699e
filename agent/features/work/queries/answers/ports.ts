/** The TCP ports that this machine reports itself. The requester adds the view from outside (../port-scanner.ts). */
import { openFacts } from '#agent/lib/facts/facts-root.ts';
import type { Answerer } from './answer.ts';
import { listenersOf } from './listeners.ts';
import { WELL_KNOWN_PORTS } from './well-known-ports.ts';

/** The prefix of a self-reported state; the addresses follow. */
export const LISTENS_ON = 'listens on ';

export const ports: Answerer = () => {
  const addresses = new Map<number, Set<string>>();
  // Uses the real machine even with staged facts, because that is what peers probe.
  for (const { kind, port, address } of listenersOf(openFacts(null)))
    if (kind === 'tcp') addresses.set(port, (addresses.get(port) ?? new Set()).add(address));
  return [...addresses]
    .sort(([a], [b]) => a - b)
    .map(([port, on]) => ({
      port: `tcp ${String(port)}`,
      service: WELL_KNOWN_PORTS.get(port) ?? null,
      state: `${LISTENS_ON}${[...on].sort().join(', ')}`,
      from: null,
    }));
};
