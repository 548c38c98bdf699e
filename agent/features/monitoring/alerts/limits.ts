/** Limits of alerts. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const ALERT_LIMITS = {
  /** The most custom alert rules. */
  rulesMax: 50,
  /** The most receivers, of all kinds together. */
  receiversMax: 10,
  /** The largest rules file. */
  fileBytesMax: 16 * 1024,
  /** Time between evaluations on the coordinator. */
  evaluateMs: 5 * SECOND,
  /** How long a new alert waits for other nodes to cross the same threshold. */
  groupWaitMs: 12 * SECOND,
  /**
   * The longest time by which the start of a node's outage is backdated, from when it was noticed to the node's last
   * response.
   */
  detectionMsMax: 30 * SECOND,
  /** How long a node must be offline before its failed services count as recovered, if they run elsewhere. */
  failoverMs: 2 * MINUTE,
  /** The most disks or services that one alert tracks separately on a node. */
  subjectsMax: 20,
  /** How long a node's report of exceeded thresholds stays valid. */
  reportValidMs: 35 * SECOND,
  /**
   * The time between the coordinator's requests for each node's problems. It also requests them when a node announces a
   * change.
   */
  recheckMs: 5 * MINUTE,
  /**
   * The time between the coordinator's requests for a remote device's problems, and between that device's repeats of an
   * unchanged report.
   */
  remoteReportMs: 15 * MINUTE,
  /** How long writes to the key-value store must fail before alerts are sent without being stored. */
  unstoredMs: 20 * SECOND,
  /** The most nodes that take turns to send an alert that the coordinator cannot deliver. */
  relaysMax: 4,
  /** Time between requests to the heartbeat URL. */
  heartbeatMs: MINUTE,
  /** How long the mesh must be without a leader before another node coordinates alerts. */
  leaderlessMs: 8 * SECOND,
  /** Default time between repeats of an unacknowledged alert. */
  repeatMs: 4 * HOUR,
  /** Timeout for one delivery attempt. */
  deliveryTimeoutMs: 15 * SECOND,
  /** The longest pause between delivery attempts. */
  retryMsMax: 5 * MINUTE,
  /** How long a failed delivery is retried. */
  retryForMs: DAY,
  /** The most resolved alerts and notifications that are kept. */
  historyMax: 100,
  /** The most silences in force at one time. */
  silencesMax: 100,
} as const;
