/** Bounds of what machines do with the approval of the mesh. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const ACTION_LIMITS = {
  /** How long a node may take to say what an action would mean there; then it is said that it did not. */
  lookMsMax: 20 * SECOND,
  /** A voter waits so long for enough others to be there before it goes down; then it does not. */
  quorumMsMax: 90 * SECOND,
  /** A machine that still runs so long after it was told to reboot has failed to. */
  downMsMax: 5 * MINUTE,
  /** What restarting a service may take, and how long it has to run afterwards before it counts as running. */
  serviceMsMax: 3 * MINUTE,
  steadyMs: 2 * SECOND,
  /** What installing updates may take on one machine. */
  packagesMsMax: 45 * MINUTE,
  /** `robonet` waits so long for the next sign of a machine that has its turn; then it names it. */
  patienceMs: 15 * MINUTE,
} as const;
