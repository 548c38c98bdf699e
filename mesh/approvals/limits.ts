/** Limits of approvals. */
import { HOUR, MINUTE } from '#core/time/time.ts';

export const APPROVAL_LIMITS = {
  /** A request that is not approved within this time expires without running. */
  validityMs: 10 * MINUTE,
  /** A request also expires after this many log entries. */
  validityEntries: 1_000,
  /** The same from mesh version 2 on, where the store may write thousands of entries a second. */
  validityEntriesBusy: 10_000_000,
  /** A node that has not started within this time of the approval does not start, and the rollout ends. */
  executeMsMax: HOUR,
  /** Targets of one request; more need separate requests and approvals. */
  targetsMax: 48,
  /** Bytes of a command's arguments; larger ones are refused. */
  argsBytesMax: 512,
  /** Bytes of the arguments of a feature's operation; larger ones are refused. */
  featureArgsBytesMax: 2_048,
  /** Operators of one mesh; a further one is refused. */
  operatorsMax: 64,
  /** Bytes of the reason for a request or decision; a longer one is truncated. */
  reasonBytesMax: 160,
  /** Pending requests per member; a further one has no effect. */
  pendingPerMemberMax: 3,
  /** Pending requests in total; a further one has no effect. */
  pendingMax: 16,
  /** A voter approves nothing automatically while more requests than this are pending. */
  pendingApproveMax: 3,
  /** Automatic approvals per voter and hour; manual approval still works beyond it. */
  approvedPerHourMax: 10,
  /** Finished requests whose details are kept; older ones remain only in the log. */
  settledMax: 256,
  /** Voters of one mesh, and therefore decisions per request. */
  votersMax: 7,
} as const;
