/**
 * The listening TCP ports as this machine itself reports them. The requesting node adds the result of a port scan
 * (../port-scanner.ts).
 */
import { openFacts } from '#agent/lib/facts/facts-root.ts';
import type { Answerer } from './answer.ts';
import { listenersOf } from './listeners.ts';
import { WELL_KNOWN_PORTS } from './well-known-ports.ts';

/**
 * The beginning of the `state` that a node reports for its own port. The addresses that the port listens on follow it.
 */
export const LISTENS_ON = 'listens on ';

export const ports: Answerer = () => {
  const addresses = new Map<number, Set<string>>();
  // Reads the real machine even if the agent is given simulated hardware facts, because peers probe the real machine.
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
