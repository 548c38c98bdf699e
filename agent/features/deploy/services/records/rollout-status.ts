/** The phase of a committed deployment and its reason, as the leader records them (docs/internals/deployments.md). */
import * as z from 'zod';

export const rolloutStatus = z.object({
  phase: z.enum(['rolling-out', 'undoing', 'done', 'failed', 'undone']),
  /**
   * Why the rollout waits or has failed. A failed one always has a reason.
   *
   * - `postponed`: all that remains waits for holds or weekly windows.
   * - `unplaced`: all that remains waits for a suitable node.
   * - `data-kept`: the new version was stopped, and the owner must choose what becomes of its data.
   * - `stalled`: the scheduler has given the version up, and no earlier version can replace it.
   * - `failing`: a replica fails. After an undo, that is a replica of the earlier version.
   * - `left-running`, `left-serving`: a replica fails its checks but is not stopped. In the second case it has clients.
   */
  reason: z
    .enum(['postponed', 'unplaced', 'data-kept', 'stalled', 'failing', 'left-running', 'left-serving'])
    .optional(),
  /** The name of the node whose log may show the cause of the failure. */
  node: z.string().optional(),
  /** The cause of the failure, in the words of the replica or the scheduler. */
  detail: z.string().optional(),
  /** True if the failing replica cannot start for a cause outside its version. */
  isBlocked: z.boolean().optional(),
  /** True if the replica failed before a process ran, as on a port that is taken. Its log then lacks the cause. */
  failedToStart: z.boolean().optional(),
  exitCode: z.int().optional(),
});
export type RolloutStatus = z.infer<typeof rolloutStatus>;

export const isFinal = ({ phase }: RolloutStatus): boolean => phase === 'done' || phase === 'undone';

/**
 * Whether the leader replaces the recorded status with this one. A failure stays until the service is healthy or fails
 * for another reason, so that a replica which restarts for months causes no writes.
 */
export function replacesStatus(next: RolloutStatus, recorded: RolloutStatus): boolean {
  if (recorded.phase === 'failed' && next.phase !== 'failed') return isFinal(next);
  return next.phase !== recorded.phase || next.reason !== recorded.reason;
}
