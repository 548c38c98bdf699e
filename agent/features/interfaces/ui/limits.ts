/** Limits of the web page's server. */
import { SECOND } from '#core/time/time.ts';

/** Default TCP port of the web page. */
export const UI_PORT = 7480;

export const UI_LIMITS = {
  /** A request body from the browser. Larger ones get status 413. */
  bodyBytesMax: 64 * 1024,
  /** A token in `--token-file`. Shorter ones are refused. */
  tokenCharactersMin: 16,
  /** Wait for `status` before the page reports an error and tries another member. */
  statusMsMax: 5 * SECOND,
  /** Wait for a high-risk request to finish before the page refers to Approvals. */
  requestMsMax: 4 * SECOND,
} as const;
