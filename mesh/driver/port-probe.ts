/**
 * Probes the port of an offline member. A node that cannot write its state signs nothing, so it sends the reason as one
 * line of plain text to a client that stays silent. The line is not authenticated: it is only shown to users, and
 * decides nothing.
 */
import type { Millis } from '#core/time/time.ts';
import { probePort } from '#mesh/transport/probe.ts';
import type { Address, Connection, Transport } from '#mesh/transport/transport.ts';

const REASONS = ['disk-full', 'disk-read-only'] as const;
export type OfflineReason = (typeof REASONS)[number];

/**
 * The result of probing an offline member's port: the disk fault that it reports, `closed` if the connection is
 * refused, `open` if it is accepted without a reason, or `unreachable`.
 */
export type PortAnswer = OfflineReason | 'closed' | 'open' | 'unreachable';

/**
 * How long a client must stay silent before an offline node sends it the reason. Members and operators send their first
 * bytes at once, so they never get it.
 */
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
