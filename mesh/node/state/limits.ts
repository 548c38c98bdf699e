/** Limits of one node. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const SWARM_LIMITS = {
  /** Interval for checking the deadlines of calls. */
  callSweepMs: 250,
  /** Concurrent calls being served in total; more get ERR `BUSY`. */
  servingMax: 4_096,
  /** Concurrent calls being served for one peer; more get ERR `BUSY`. */
  servingPerPeerMax: 512,
  /** Time for the first holder of an identity to answer a challenge when a second one connects (R4). */
  conflictProbeMs: 2 * SECOND,
  /** Frames from one peer within this time count as one sign of life. */
  heardMs: 100,
  /** A link that is silent for this long after a request is closed and redialled. */
  silentLinkMs: 8 * SECOND,
  /** A partition report is complete when no member has returned for this long. */
  splitSettlesMs: 10 * SECOND,
  /** Decisions, refusals and dropped entries in a partition report (the newest of each). */
  deedsMax: 24,
  /** Members named in a partition report. */
  splitNamesMax: 32,
  /** Interval for resending the node's facts to one member in rotation. */
  factsRepeatMs: MINUTE,
  /** Other members' addresses included when facts are resent. */
  addressesRepeatedMax: 3,
  /** Labels of one node that are gossiped. */
  labelsMax: 16,
  /** Bytes of one node's gossiped capabilities; further skills and labels are left out and named in its status. */
  factsBytesMax: 3_072,
  /** On average, the leader logs a new name of one member at most this often. */
  renameMsMin: 10 * MINUTE,
  /** Renames in a row before that limit applies, so that a typo can be corrected. */
  renameBurst: 5,
  /** Identities whose gossiped addresses are remembered; beyond it the cache is cleared. */
  addressBooksMax: 2_048,
  /** Addresses that a peer may announce for itself. */
  addressesMax: 8,
  /** A join that takes longer is reported as not found; the node keeps trying. */
  joinMsMax: 30 * SECOND,
  /** A member that mDNS first shows this late in a join has just been admitted. */
  joinDiscoveryMs: 10 * SECOND,
  /** How much longer a join waits while voters answer with retry-after or new members appear. */
  joinQueueMsMax: 3 * MINUTE,
  /** How long a join waits for the log entry that lists this node. */
  firstLedgerMsMax: 3 * SECOND,
  /** Alarms about invitations remembered, so that each is raised once. */
  alarmsMax: 1_024,
  /** Grace period before a session whose key was rotated is closed; the member normally closes it first. */
  supersededMs: 2 * SECOND,
  /** Establishment events sent to one link per period; further EST_FETCH requests are not answered. */
  establishmentServedMax: 256,
  /** The period over which establishment events sent to one link are counted. */
  establishmentServedMs: MINUTE,
  /** Uses of old keys reported, once per identity, rotation and source; beyond it the list is cleared. */
  oldKeysMax: 256,
  /** A root over all link heads is signed this often. */
  statementRootMs: 10 * MINUTE,
  /** Time for a peer to send a voter's key log after it sends an entry signed with an unknown key. */
  voterKeyMsMax: 3 * SECOND,
  /** A change that is not applied within this time is reported as having an unknown outcome. */
  decisionMsMax: 10 * SECOND,
  /** Interval for resending approvals and outcomes that are not in the log yet. */
  approvalRepeatMs: 5 * SECOND,
  /** A leader that withholds a request or its approvals from the log for this long is ignored. */
  leaderSlowMs: 2 * MINUTE,
  /** How long that leader is ignored: twice the longest election timeout. */
  leaderIgnoredMs: 12 * SECOND,
  /** Delay before an approved voter change that failed is retried. */
  voterChangeMs: 2 * SECOND,
  /** Decisions waiting for a quorum at one node; more are refused. */
  decisionsMax: 256,
  /** Interval at which a voter checks whether its scores need writing to the log. */
  scoreReportMs: 10 * MINUTE,
  /** Interval at which the leader checks whether to add or remove voters. */
  growthMs: 10 * SECOND,
  /** Burst of one member's commands at the leader, since each can add a log entry; more are refused. */
  commandsBurst: 256,
  /** Sustained rate of one member's commands at the leader; more are refused. */
  commandsPerMinute: 30,
  /** Delay before a command is forwarded again when no leader was available. */
  forwardRetryMs: 200,
  /** How long a leaving node waits for a link to the leader, while a quorum is reachable. */
  leaveWaitMsMax: 10 * SECOND,
  /** Invitation keys in one message between voters; more use further messages. */
  secretsPerMessageMax: 32,
  /** How long a voter that lacks entries waits to catch up before it decides anything. */
  catchUpMs: 10 * SECOND,
  /** Closed identities shown in the status (the newest); the log keeps all. */
  closedShownMax: 64,
  /** Rate at which one peer's proofs and notices are checked; more are dropped, and resent on the next link. */
  proofsPerSecond: 1,
  /** One peer's proofs and notices that are checked in a burst. */
  proofsBurst: 16,
  /** Digests of proofs and notices remembered to skip duplicates; beyond it the cache is cleared. */
  proofsSeenMax: 4_096,
  /** Proofs sent on a new link. */
  proofsSentMax: 32,
  /** Evidence items that `trust PEER` shows (the newest); the rest stay on disk. */
  evidenceShownMax: 16,
  /** Reports of damage in its own history that a node repeats on every new link, the newest. */
  reportsSentMax: 4,
  /** A node that starts degraded signs only handshakes until it reaches a peer, or for this long. */
  listenMs: 10 * SECOND,
  /** Identity conflicts tracked; further ones affect only the trust scores of the nodes that saw them. */
  conflictsMax: 64,
  /** First time for which a peer is refused after a protocol violation; it doubles with each violation in a day. */
  violationPauseMsMin: 10 * SECOND,
  /** Longest time for which a peer is refused after a protocol violation. */
  violationPauseMsMax: HOUR,
  /** Longest name of a node or a mesh. */
  nameCharactersMax: 63,
  /** Shortest lifetime of an invitation. */
  invitationMsMin: MINUTE,
  /** Longest lifetime of an invitation. */
  invitationMsMax: 30 * 24 * HOUR,
  /** Uses of one invitation. */
  invitationUsesMax: 100,
  /** Interval for saving peer records. */
  flushMs: MINUTE,
  /** Interval for saving peer records on an idle mesh. */
  flushIdleMs: 5 * MINUTE,
  /** A link with more frames is busy. An idle one has up to 50, 130 in a partial mesh, and 200 more for the leader's heartbeats. */
  idleFramesPerMinuteMax: 350,
} as const;
