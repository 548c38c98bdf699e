/** When the domain's certificate is renewed, and by which node. Pure. */
import { backoffMs } from '#core/time/backoff.ts';
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';
import type { RenewalRecord } from './https-records.ts';

/**
 * Shares of a certificate's lifetime after which renewal starts, is overdue, and is urgent. An overdue certificate is
 * thus reported while more than a third of its lifetime is left.
 */
const RENEWAL_SHARE = 0.6;
export const OVERDUE_SHARE = 0.65;
export const URGENT_SHARE = 0.9;

interface Validity {
  readonly validFromDate: Date;
  readonly validToDate: Date;
}
type Failure = NonNullable<RenewalRecord['failure']>;

export const lifetimeOf = ({ validFromDate, validToDate }: Validity): number =>
  validToDate.getTime() - validFromDate.getTime();

export const elapsedShare = (certificate: Validity, now: number): number =>
  (now - certificate.validFromDate.getTime()) / lifetimeOf(certificate);

/**
 * True if the certificate should be renewed now. `suggestedAt` comes from the certificate authority's renewal
 * information, and can only make the renewal earlier.
 */
export const isDue = (certificate: Validity, now: number, suggestedAt = Infinity): boolean =>
  now >= suggestedAt || elapsedShare(certificate, now) >= RENEWAL_SHARE;

/**
 * Returns the delay before the next renewal attempt. `count` is the number of failures on all nodes; Let's Encrypt
 * allows five failed validations an hour. A short-lived certificate is retried more often, but never before the
 * certificate authority's `retryAfterMs`.
 */
export function retryDelayMs(count: number, lifetimeMs: number, retryAfterMs: number): number {
  const maxMs = Math.min(6 * HOUR, Math.max(SECOND, lifetimeMs / 50));
  const own = backoffMs(count - 1, { firstMs: 2 * MINUTE, maxMs, factor: 4 });
  return Math.max(own, Math.min(retryAfterMs, 7 * DAY));
}

/**
 * True if the retry delay after a failure has not passed yet. A failure dated over an hour in the future comes from a
 * wrong clock, and causes no delay.
 */
export const isBackingOff = ({ at, retryAt }: Failure, now: number): boolean => now > at - HOUR && now < retryAt;

/**
 * Returns the node with the fewest failures among the online nodes that can renew. Nodes thus take turns after
 * failures, because the cause may be one node's network.
 */
export function chooseRenewer(
  nodes: readonly { readonly node: string; readonly failure: Failure | undefined }[],
): string | undefined {
  return nodes.toSorted((a, b) => (a.failure?.count ?? 0) - (b.failure?.count ?? 0))[0]?.node;
}
