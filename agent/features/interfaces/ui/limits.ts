/** Limits of the web page's server. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

/** Default TCP port of the web page. */
export const UI_PORT = 7480;

export const UI_LIMITS = {
  /** A request body from the browser. Larger ones get status 413. */
  bodyBytesMax: 64 * 1024,
  /** A request body with the fields of a dialog, such as a Compose file. */
  formBytesMax: 512 * 1024,
  /** A pairing code works once, within this time. */
  pairingMs: 10 * MINUTE,
  /** A card without a set-up code can be claimed for this long after power-on. */
  setupMs: 15 * MINUTE,
  /** Wrong set-up codes in a minute; the card then refuses every code. */
  wrongSetupCodesMax: 5,
  /** An open page knows this many other nodes, to go on with when its own fails. */
  otherNodesMax: 3,
  /** A device then signs a new challenge. */
  loginMs: 5 * MINUTE,
  /** A manager's change that needs longer to fetch its images waits for an admin. */
  preparationMsMax: 2 * HOUR,
  /** A download must begin within this time. */
  downloadTicketMs: 2 * MINUTE,
  /** Wait for the browser to sign, or to fetch an action's outcome. */
  browserMsMax: 10 * MINUTE,
  /** A poll for an action's progress is answered after this time at the latest. */
  pollMsMax: 20 * SECOND,
  /** A token in `--token-file`. Shorter ones are refused. */
  tokenCharactersMin: 16,
  /** Wait for `status` before the page reports an error and tries another member. */
  statusMsMax: 5 * SECOND,
  /** Wait for a high-risk request to finish before the page refers to Approvals. */
  requestMsMax: 4 * SECOND,
  /** A button with several steps waits this long for one that is approved and running. */
  stepMsMax: 20 * MINUTE,
} as const;
