/**
 * What the port of an offline member shows. A node that cannot write its state signs nothing, so it gives the reason in one line of plain text
 * to a client that stays silent. The line is not authenticated: it words a problem and decides nothing.
 */
import type { Millis } from '#core/time/time.ts';
import { probePort } from '#mesh/transport/probe.ts';
import type { Address, Connection, Transport } from '#mesh/transport/transport.ts';

const REASONS = ['disk-full', 'disk-read-only'] as const;
export type OfflineReason = (typeof REASONS)[number];

/** `closed`: a machine refuses the connection. `open`: it accepts, and gives no reason. */
export type PortAnswer = OfflineReason | 'closed' | 'open' | 'unreachable';

/** Members and operators send their first bytes at once, so they do not get the line. */
export const SILENT_CLIENT_MS: Millis = 150;
const PROBE_MS: Millis = 600;

const lineOf = (reason: OfflineReason): string => `offline: ${reason}\n`;

export function giveReason(connection: Connection, reason: OfflineReason): void {
  connection.write(Buffer.from(lineOf(reason)));
  connection.end();
}

export async function probeMemberPort(transport: Transport, address: Address): Promise<PortAnswer> {
  const result = await probePort(address, { transport, connectMs: PROBE_MS, greetingMs: PROBE_MS });
  if (result.kind === 'open') return REASONS.find((reason) => lineOf(reason) === result.greeting) ?? 'open';
  return result.kind === 'refused' ? 'closed' : 'unreachable';
}
