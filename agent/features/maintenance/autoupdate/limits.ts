/** Limits and timing of unattended updates. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const AUTOUPDATE_LIMITS = {
  /**
   * The time within which a node must begin its update, counted from the scheduled time or from when the schedule was
   * set. An edge node, a laptop and a node with a weekly window may begin later.
   */
  windowMs: 12 * HOUR,
  /** The most that the clock of the node that starts a run may be ahead of the updated node's clock. */
  clockSkewMs: MINUTE,
  /**
   * The longest wait for the next workload to leave a node. After it, the node updates with its remaining workloads in
   * place.
   */
  drainMs: 2 * MINUTE,
  /** Time for the services that were healthy before a node's update to be healthy again. */
  recoveryMs: 10 * MINUTE,
  /**
   * The time allowed for an updated node's network, peers and Podman to work again. After it, a node that can undo the
   * update does so.
   */
  systemMs: 5 * MINUTE,
  /** The time between the checks of a node after an update of its packages. */
  checkMs: 15 * SECOND,
  /** How often an update is repeated after the machine stopped during its installation or checks. */
  interruptionsMax: 2,
  /**
   * The longest time that a node may be unreachable after it has begun its update, for example while it undoes the
   * update.
   */
  undoMsMax: 75 * MINUTE,
  /**
   * The longest wait for a server that went offline outside an update. After it, the other nodes update without that
   * server.
   */
  absenceMs: 15 * MINUTE,
  /** The longest time that a node may respond with unexpected errors before the run ends. */
  unexpectedErrorsMs: 10 * SECOND,
  /** Time between checks of a step's progress. */
  pollMs: 2 * SECOND,
  /** Time between checks of whether an installed update has failed since. */
  reviewMs: 30 * SECOND,
  /** The most image digests that are remembered as failed for one app. */
  failedDigestsMax: 50,
} as const;
