/** Limits of one node. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const SWARM_LIMITS = {
  /** Interval for checking the deadlines of calls. */
  callSweepMs: 250,
  /** The most incoming calls that are served at once; more get ERR `BUSY`. */
  servingMax: 4_096,
  /** The most incoming calls that are served at once for one peer; more get ERR `BUSY`. */
  servingPerPeerMax: 512,
  /**
   * The time in which a linked machine must respond to a probe when a second machine connects with the same identity
   * (R4).
   */
  conflictProbeMs: 2 * SECOND,
  /** The time within which frames from one peer count as a single sign of life. */
  heardMs: 100,
  /** The time after a request at which a link that has received nothing is closed and redialled. */
  silentLinkMs: 8 * SECOND,
  /** The time without a returning member after which a partition report is complete. */
  splitSettlesMs: 10 * SECOND,
  /** The most decisions, refusals and dropped entries, each, in a partition report; the newest are kept. */
  deedsMax: 24,
  /** The most members named in a partition report. */
  splitNamesMax: 32,
  /** Interval for resending the node's facts to one member in rotation. */
  factsRepeatMs: MINUTE,
  /** The most addresses of other members that are included when a node resends its facts. */
  addressesRepeatedMax: 3,
  /** The most labels of one node that are gossiped. */
  labelsMax: 16,
  /**
   * The most bytes of one node's gossiped capabilities; further skills and labels are left out and named in its status.
   */
  factsBytesMax: 3_072,
  /** The shortest average interval between renames of one member in the log. */
  renameMsMin: 10 * MINUTE,
  /** The most renames of one member in a row before their rate is limited, so that a typo can be corrected. */
  renameBurst: 5,
  /** The most identities whose gossiped addresses are cached; beyond this limit the cache is cleared. */
  addressBooksMax: 2_048,
  /** The most addresses that a peer may announce for itself. */
  addressesMax: 8,
  /** The time after which a join reports that no member was found; the node keeps trying. */
  joinMsMax: 30 * SECOND,
  /** The time into a join after which a member that mDNS newly discovers is taken to have just been admitted. */
  joinDiscoveryMs: 10 * SECOND,
  /** The longest extra time that a join waits while voters ask it to retry later or new members appear. */
  joinQueueMsMax: 3 * MINUTE,
  /** The longest time that a join waits for the log entry that lists this node. */
  firstLedgerMsMax: 3 * SECOND,
  /** The most alarms about reused invitations that are remembered, so that each is raised once. */
  alarmsMax: 1_024,
  /**
   * The grace period before a session that uses a replaced key is closed; the member normally closes the session first.
   */
  supersededMs: 2 * SECOND,
  /** The most key events sent on one link per period; further EST_FETCH requests get no response. */
  establishmentServedMax: 256,
  /** The period over which the key events sent on one link are counted. */
  establishmentServedMs: MINUTE,
  /**
   * The most uses of replaced keys that are remembered, so that each identity, rotation and source is reported once;
   * beyond this limit the list is cleared.
   */
  oldKeysMax: 256,
  /** The interval at which a node signs a root hash over the chain heads of all its links. */
  statementRootMs: 10 * MINUTE,
  /** The time after which a change that has not been applied is reported as having an unknown outcome. */
  decisionMsMax: 10 * SECOND,
  /** Interval for resending approvals and outcomes that are not in the log yet. */
  approvalRepeatMs: 5 * SECOND,
  /** The longest time that a leader may withhold a request or its approvals from the log before voters ignore it. */
  leaderSlowMs: 2 * MINUTE,
  /** The time for which voters ignore a leader that withholds requests: twice the longest election timeout. */
  leaderIgnoredMs: 12 * SECOND,
  /** Delay before an approved voter change that failed is retried. */
  voterChangeMs: 2 * SECOND,
  /** The most changes that may wait for a quorum at one node; more are refused. */
  decisionsMax: 256,
  /** Interval at which a voter checks whether its scores need writing to the log. */
  scoreReportMs: 10 * MINUTE,
  /** Interval at which the leader checks whether to add or remove voters. */
  growthMs: 10 * SECOND,
  /**
   * The most commands that one member may send to the leader in a burst, since each can add a log entry; more are
   * refused.
   */
  commandsBurst: 256,
  /** Sustained rate of one member's commands at the leader; more are refused. */
  commandsPerMinute: 30,
  /** Delay before a command is forwarded again when no leader was available. */
  forwardRetryMs: 200,
  /** The longest time that a leaving node waits for a link to the leader, while a quorum is reachable. */
  leaveWaitMsMax: 10 * SECOND,
  /** The most invitation secrets in one message between voters; more are sent in further messages. */
  secretsPerMessageMax: 32,
  /** The longest time that a sole voter with missing entries waits to catch up before it proposes changes. */
  catchUpMs: 10 * SECOND,
  /** The most closed identities shown in the status (the newest); the log keeps all. */
  closedShownMax: 64,
  /**
   * The rate at which one peer's proofs and conflict notices are checked; more are dropped, and resent on the next
   * link.
   */
  proofsPerSecond: 1,
  /** The most proofs and conflict notices from one peer that are checked in a burst. */
  proofsBurst: 16,
  /**
   * The most digests of proofs and conflict notices that are cached to skip duplicates; beyond this limit the cache is
   * cleared.
   */
  proofsSeenMax: 4_096,
  /** The most proofs of equivocation that are sent on a new link. */
  proofsSentMax: 32,
  /** The most evidence items that `trust PEER` shows (the newest); the rest stay on disk. */
  evidenceShownMax: 16,
  /** The most reports of damage in its own history that a node repeats on every new link (the newest). */
  reportsSentMax: 4,
  /**
   * The longest time that a node which starts with damaged state signs only handshakes, while it waits to reach a peer.
   */
  listenMs: 10 * SECOND,
  /**
   * The most identity conflicts that are tracked; further conflicts affect only the trust scores on the nodes that saw
   * them.
   */
  conflictsMax: 64,
  /**
   * The time for which a peer is refused after its first protocol violation; it doubles with each further violation in
   * a day.
   */
  violationPauseMsMin: 10 * SECOND,
  /** Longest time for which a peer is refused after a protocol violation. */
  violationPauseMsMax: HOUR,
  /** Longest name of a node or a mesh. */
  nameCharactersMax: 63,
  /** Shortest lifetime of an invitation. */
  invitationMsMin: MINUTE,
  /** Longest lifetime of an invitation. */
  invitationMsMax: 30 * 24 * HOUR,
  /** The most uses of one invitation. */
  invitationUsesMax: 100,
  /** Interval for saving peer records. */
  flushMs: MINUTE,
  /** Interval for saving peer records on an idle mesh. */
  flushIdleMs: 5 * MINUTE,
  /**
   * The most frames per minute on a link that still counts as idle. An idle link carries up to 50, or 130 in a partial
   * mesh, and 200 more for the leader's heartbeats.
   */
  idleFramesPerMinuteMax: 350,
} as const;
