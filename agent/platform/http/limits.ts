/** Limits of the HTTP listeners. */
import { DAY, MINUTE, SECOND } from '#core/time/time.ts';

export const HTTP_LIMITS = {
  /** The largest request body, unless the endpoint sets its own limit. Larger ones get status 413. */
  bodyBytesMax: 1024 * 1024,
  /** The most open connections of one listener. Further ones are closed at once. */
  connectionsMax: 512,
  /** The longest time for the TLS handshake, and for the request headers. */
  headersMsMax: 20 * SECOND,
  /** A connection that transfers nothing for this long is closed. */
  idleMsMax: 10 * MINUTE,
  /** The largest certificate chain or key, as PEM. */
  pemBytesMax: 16 * 1024,
  /** Lifetime of a self-signed certificate; Apple's clients refuse more than 825 days. */
  certificateMs: 820 * DAY,
  /** How often an enabled endpoint retries an address that it could not bind. */
  retryMs: 5 * SECOND,
} as const;
