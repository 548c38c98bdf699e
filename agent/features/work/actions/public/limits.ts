/** Limits of approved actions. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const ACTION_LIMITS = {
  /** How long a node may take to preview an action; then the preview is reported as missing. */
  lookMsMax: 20 * SECOND,
  /** How long a voter waits for enough other voters to be online before it goes down; then its step fails. */
  quorumMsMax: 90 * SECOND,
  /** How long an approved reboot, shutdown or restart waits for a hold; then its step fails. */
  holdMsMax: 10 * MINUTE,
  /** How long a machine may keep running after a reboot was requested; then the reboot has failed. */
  downMsMax: 5 * MINUTE,
  /** How long a service restart may take. */
  serviceMsMax: 3 * MINUTE,
  /** How long a restarted service must stay up. */
  steadyMs: 2 * SECOND,
  /** How long `robonet` waits for progress from an action's current target before it reports the lack of progress. */
  patienceMs: 15 * MINUTE,
} as const;
