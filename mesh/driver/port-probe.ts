/**
 * What the port of an offline member shows. A node that cannot write its state signs nothing, so it gives the reason in one line of plain text
 * to a client that stays silent. The line is not authenticated: it words a problem and decides nothing.
 */
import type { Millis } from '#core/time/time.ts';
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

export function probePort(transport: Transport, address: Address): Promise<PortAnswer> {
  return new Promise((resolve) => {
    let open: Connection | undefined;
    const finish = (answer: PortAnswer): void => {
      clearTimeout(timer);
      resolve(answer);
      if (open === undefined) dialling.cancel();
      else open.destroy();
    };
    const timer = setTimeout(() => finish(open === undefined ? 'unreachable' : 'open'), PROBE_MS);
    const dialling = transport.dial(address, {
      connected: (connection) => {
        open = connection;
        connection.listen({
          bytes: (chunk) => finish(REASONS.find((reason) => Buffer.from(lineOf(reason)).equals(chunk)) ?? 'open'),
          drained: () => undefined,
          closed: () => resolve('open'),
        });
      },
      failed: (why) => finish(why === 'ECONNREFUSED' ? 'closed' : 'unreachable'),
    });
  });
}
