/** Limits of the SWIM failure detector. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const SWIM_LIMITS = {
  /** Up to this size all members are linked to each other; in larger meshes links follow the rings. */
  fullViewMembersMax: 16,
  /** Up to this size every member probes a suspect itself, dialling it if needed; in larger meshes only its neighbours do. */
  allVerifyMembersMax: 32,
  /** Rings in the directory. Above `fullViewMembersMax`, each member has this many successors and predecessors. */
  rings: 5,
  /** Steps along a ring in search of a member that is not down. */
  ringWalkMax: 32,
  /** When members come up, the view is recomputed after this time, so that a table that fills in parts causes no links that are soon useless. */
  viewDelayMs: 2 * SECOND,
  /** One member is probed this often; lengthened by poor local health. */
  probePeriodMs: 1 * SECOND,
  /** Interval between a probe's attempts: two direct and two indirect, after which it fails. */
  probeStepMs: 250,
  /** Members asked to probe indirectly, per attempt. */
  helpersMax: 3,
  /** Concurrent probes; further confirmations wait for their member's turn in the round. */
  roundsMax: 32,
  /** Concurrent probes on behalf of others; further requests are ignored. */
  relaysMax: 64,
  /** A node that heard a member directly within this time ignores reports that it is down. */
  heardMs: 3 * SECOND,
  /** After a partition ends, a node suspects no member for this long, while its links reconnect. */
  returnMs: 10 * SECOND,
  /** Duration of a fully confirmed suspicion, per doubling of the mesh size. */
  suspicionMsPerDoubling: 250,
  /** Shortest suspicion, so that the member has time to refute it. */
  suspicionMsMin: 1_500,
  /** Factor by which an unconfirmed suspicion lasts longer. */
  suspicionSpread: 4,
  /** Confirmations that shorten a suspicion; more are not forwarded. */
  confirmationsMax: 3,
  /** Accusers needed to declare a member down without probing it. */
  accusersMin: 2,
  /** A member is down after this time if its connection broke, the redial was refused and another member confirms it. */
  refusedMs: 200,
  /** Worst local health score; timeouts are multiplied by (1 + health). */
  healthMax: 8,
  /** Members whose last round trips show congestion; the median counts. */
  congestionSamples: 5,
  /** A round trip counts for this long. */
  congestionMs: 30 * SECOND,
  /** In a partial mesh, timeouts and gossip intervals are multiplied by the median round trip in these units. */
  congestionStepMs: 125,
  /** Largest such factor. */
  congestionFactorMax: 10,
  /** Refutations within `unstableMs` that mark a member unstable. */
  unstableRefutations: 3,
  /** The period over which refutations are counted. A member is stable again after a quiet one. */
  unstableMs: 1 * MINUTE,
  /** A reply is late beyond twice the fastest one plus this time; TCP retransmits after 200 ms at the earliest. */
  lateMs: 150,
  /** Late replies among the last `lateWindow` that mark a link as poor. */
  lateMin: 4,
  /** The latest replies among which late ones are counted. */
  lateWindow: 8,
  /** If most members have this many late replies, no link is marked. It is lower, because random delays put some members above `lateMin`. */
  lateOthersMin: 2,
  /** Interval for reporting a poor link again. */
  shakyMs: 30 * SECOND,
  /** Factor by which suspicions of an unstable member last longer. */
  unstablePatience: 3,
  /** Links that receive gossip at once. */
  newsFanout: 3,
  /** Time between rounds of gossip while any is queued. */
  newsPeriodMs: 500,
  /** Refutations go to all links at once, and again after this time. */
  contradictionPeriodMs: 200,
  /** Retransmissions of an update per doubling of the mesh size, never twice on one link. */
  newsRepeatsPerDoubling: 3,
  /** Queued updates; beyond it the most often sent are dropped. */
  newsMax: 256,
  /** Updates in one message. */
  newsPerMessageMax: 16,
  /** Interval at which a node compares its member table with one peer. */
  syncPeriodMs: 15 * SECOND,
  /** That interval while the tables differ. */
  syncCatchUpMs: 200,
  /** Member rows in one message. */
  syncRowsMax: 64,
  /** Table segments exchanged in one comparison. */
  syncBucketsPerTime: 2,
  /** Segments into which the member table is divided for comparison. */
  syncBucketsMax: 512,
  /** Largest increase of an incarnation or counter accepted from a third party, so that a malicious node cannot exhaust it. */
  riseMax: 65_536,
  /** Largest incarnation accepted for a member that is not known yet. */
  incarnationMax: 2 ** 40,
  /** Largest counter. Updates with a larger one are ignored, so that a suspected member can always refute. */
  counterMax: 2 ** 40,
  /** Accusers named in one row; enough for any decision. */
  rowAccusersMax: 4,
  /** Bytes of one message; a body that is longer is dropped before it is read. */
  messageBytesMax: 16_384,
  /** Shortest interval between replies to comparisons. */
  syncAnswerMsMin: 20,
} as const;
