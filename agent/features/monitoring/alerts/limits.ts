/** Limits of alerts. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const ALERT_LIMITS = {
  /** Custom rules. */
  rulesMax: 50,
  /** Receivers of all kinds. */
  receiversMax: 10,
  /** Size of the rules file. */
  fileBytesMax: 16 * 1024,
  /** Time between evaluations on the coordinator. */
  evaluateMs: 5 * SECOND,
  /** An alert waits this long for other nodes that cross the same threshold. */
  groupWaitMs: 12 * SECOND,
  /** A node counts as offline from its last answer, but from at most this long before that was noticed. */
  detectionMsMax: 30 * SECOND,
  /** Once a node has been offline this long, its failed services count as recovered if they serve elsewhere. */
  failoverMs: 2 * MINUTE,
  /** Disks or services that one alert tells apart on a node. */
  subjectsMax: 20,
  /** A node's report counts for this long. */
  reportValidMs: 35 * SECOND,
  /** The coordinator asks each member for its problems this often, and whenever a member announces a change. */
  recheckMs: 5 * MINUTE,
  /** The same for a remote device, which also repeats an unchanged report only this often. */
  remoteReportMs: 15 * MINUTE,
  /** Alerts are sent without being stored once the store has failed for this long. */
  unstoredMs: 20 * SECOND,
  /** Members that take turns to send what the coordinator cannot. */
  relaysMax: 4,
  /** Time between requests to the heartbeat URL. */
  heartbeatMs: MINUTE,
  /** Without a leader for this long, another node coordinates. */
  leaderlessMs: 8 * SECOND,
  /** Default time between repeats of an unacknowledged alert. */
  repeatMs: 4 * HOUR,
  /** One delivery attempt. */
  deliveryTimeoutMs: 15 * SECOND,
  /** Longest pause between attempts. */
  retryMsMax: 5 * MINUTE,
  /** A delivery is abandoned after this long. */
  retryForMs: DAY,
  /** Resolved alerts and notifications that are kept. */
  historyMax: 100,
  /** Silences at one time. */
  silencesMax: 100,
} as const;
