/** Limits of the SWIM failure detector. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const SWIM_LIMITS = {
  /** The largest mesh in which all members are linked to each other; in larger meshes links follow the rings. */
  fullViewMembersMax: 16,
  /**
   * The largest mesh in which every member probes a suspect itself, dialling it if needed; in larger meshes only the
   * suspect's neighbours do.
   */
  allVerifyMembersMax: 32,
  /**
   * The number of hash rings that assign neighbours. Above `fullViewMembersMax`, each member has this many successors
   * and predecessors.
   */
  rings: 5,
  /** The most steps along a ring in search of a member that is not down. */
  ringWalkMax: 32,
  /**
   * The delay after members come up before the set of monitored members is recomputed, so that a member table that
   * arrives in parts causes no short-lived links.
   */
  viewDelayMs: 2 * SECOND,
  /** The interval at which a node probes one member; poor local health lengthens it. */
  probePeriodMs: 1 * SECOND,
  /** The interval between a probe's attempts. A probe fails after two direct and two indirect attempts. */
  probeStepMs: 250,
  /** The most members that are asked to probe a target indirectly, per attempt. */
  helpersMax: 3,
  /** The most concurrent probes; a further suspect is probed only at its regular turn. */
  roundsMax: 32,
  /** The most concurrent probes on behalf of other members; further requests are ignored. */
  relaysMax: 64,
  /** The time after hearing a member directly during which a node ignores reports that the member is down. */
  heardMs: 3 * SECOND,
  /**
   * The time after a partition ends during which a node that was cut off gossips no suspicions, while its links
   * reconnect.
   */
  returnMs: 10 * SECOND,
  /** Duration of a fully confirmed suspicion, per doubling of the mesh size. */
  suspicionMsPerDoubling: 250,
  /** Shortest suspicion, so that the member has time to refute it. */
  suspicionMsMin: 1_500,
  /** Factor by which an unconfirmed suspicion lasts longer. */
  suspicionSpread: 4,
  /** The most confirmations that shorten a suspicion; more are not forwarded. */
  confirmationsMax: 3,
  /** The number of accusers that a node needs to declare a member down without probing it. */
  accusersMin: 2,
  /**
   * The time after which a member is declared down if its connection broke, the redial was refused and another member
   * confirms the failure.
   */
  refusedMs: 200,
  /** Worst local health score; timeouts are multiplied by (1 + health). */
  healthMax: 8,
  /** The number of members whose latest round trips are sampled to detect congestion; the median counts. */
  congestionSamples: 5,
  /** The time for which a round-trip sample counts towards congestion. */
  congestionMs: 30 * SECOND,
  /**
   * The unit of the congestion factor. In a partial mesh, timeouts and gossip intervals are multiplied by the median
   * round trip divided by this time.
   */
  congestionStepMs: 125,
  /** The largest factor by which congestion lengthens timeouts and gossip intervals. */
  congestionFactorMax: 10,
  /** The number of refutations within `unstableMs` that mark a member as unstable. */
  unstableRefutations: 3,
  /**
   * The period over which refutations are counted. A member is stable again after such a period without refutations.
   */
  unstableMs: 1 * MINUTE,
  /**
   * The margin above twice a member's fastest round trip at which a reply counts as late; TCP retransmits after 200 ms
   * at the earliest.
   */
  lateMs: 150,
  /** The number of late replies among the last `lateWindow` that mark a link as poor. */
  lateMin: 4,
  /** The number of latest replies among which late replies are counted. */
  lateWindow: 8,
  /**
   * The number of late replies that, if most members have it, prevents any link from being marked as poor. It is below
   * `lateMin`, because random delays put some members above that.
   */
  lateOthersMin: 2,
  /** Interval for reporting a poor link again. */
  shakyMs: 30 * SECOND,
  /** Factor by which suspicions of an unstable member last longer. */
  unstablePatience: 3,
  /** The number of links on which gossip is sent in one round. */
  newsFanout: 3,
  /** Time between rounds of gossip while any is queued. */
  newsPeriodMs: 500,
  /** The shortest interval between rounds of refutations, which are sent on all links at once. */
  contradictionPeriodMs: 200,
  /** Retransmissions of an update per doubling of the mesh size, never twice on one link. */
  newsRepeatsPerDoubling: 3,
  /** The most queued gossip updates; beyond this limit the most often sent are dropped. */
  newsMax: 256,
  /** The most gossip updates in one message. */
  newsPerMessageMax: 16,
  /** Interval at which a node compares its member table with one peer. */
  syncPeriodMs: 15 * SECOND,
  /** The interval at which a node compares its member table with a peer while their tables differ. */
  syncCatchUpMs: 200,
  /** The most member rows in one message. */
  syncRowsMax: 64,
  /** The most buckets of the member table that are exchanged in one comparison. */
  syncBucketsPerTime: 2,
  /** The most buckets into which the member table is divided for comparison. */
  syncBucketsMax: 512,
  /**
   * Largest increase of an incarnation or refutation counter accepted from a third party, so that a malicious node
   * cannot exhaust the number.
   */
  riseMax: 65_536,
  /** Largest incarnation accepted for a member that is not known yet. */
  incarnationMax: 2 ** 40,
  /**
   * The largest refutation counter. Updates with a larger counter are ignored, so that a suspected member can always
   * refute.
   */
  counterMax: 2 ** 40,
  /** The most accusers named in one row of the member table, which is enough for any decision. */
  rowAccusersMax: 4,
  /** The most bytes in one failure-detector message; a longer body is dropped before it is read. */
  messageBytesMax: 16_384,
  /** Shortest interval between a node's replies to comparisons of the member table. */
  syncAnswerMsMin: 20,
} as const;
