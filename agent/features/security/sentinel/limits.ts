/** Sentinel's thresholds. Durations count sampling windows, so sleep and clock changes do not shorten them. */
export const SENTINEL_LIMITS = {
  /** Length of one sampling window. */
  windowMs: 5_000,
  /** Windows in a minute. */
  minute: 12,
  /** Minutes of traffic before a baseline is used. Fixed limits apply at once. */
  learningMinutes: 60,
  /** A baseline averages over this many minutes. */
  memoryMinutes: 360,
  /** A learnt baseline rises by at most this many log units a day (a doubling). */
  driftPerDay: 0.7,
  /** Fewer messages in a window are never an anomaly. */
  messagesMin: 20,
  /** Fixed limit: messages in a window. */
  messagesMax: 1_000,
  /** Distinct unknown methods in a minute; more raise an alert. */
  methodsUsual: 8,
  /** Fixed limit: distinct unknown methods in a minute. */
  methodsMax: 20,
  /** Fixed limit: malformed requests in a minute. */
  malformedMax: 10,
  /** Fixed limit: protocol violations in ten minutes. */
  violationsMax: 2,
  /** Refused calls in a window; more raise an alert. */
  refusedMax: 500,
  /** Connections to closed ports in a window; more raise an alert. */
  portsMax: 200,
  /** Harm and refusals are added up over this many windows (10 minutes). */
  activityWindows: 120,
  /** Other nodes' objects that a peer may delete or overwrite in that time; more raise an alert. */
  harmUsual: 100,
  /** Fixed limit: more of them quarantine it at once. */
  harmMax: 400,
  /** Fixed limit: refused requests in that time, on each of at least two nodes. */
  refusalsMax: 10,
  /** An hour with this many times the activity of the peer's busiest hour raises a notice. */
  volumeFactor: 10,
  /** Fewer requests of one kind in an hour raise none. */
  volumeMin: 1_000,
  /** A notice lasts this many windows (24 hours). */
  noticeWindows: 17_280,
  /** A notice of mass deletion or overwriting lasts this many (30 days), as long as the store keeps what an undo needs. */
  harmNoticeWindows: 518_400,
  /** After an upgrade or the loss of its records, a node raises no notices about its known peers for this many windows (7 days). */
  relearningWindows: 120_960,
  /** Hourly activity entries kept per peer. */
  activityEntriesMax: 48,
  /** A summary is sent again after this many windows, and expires after three times as many. */
  summaryWindows: 12,
  /** Without a link to its author, it expires after this many (1 hour, the length of a first disconnect). */
  unlinkedSummaryWindows: 720,
  /** Points that lead to the next stage. A statistical anomaly scores one per window: 10 minutes. */
  stagePoints: 120,
  /** Points per window for breaking a fixed limit: 15 seconds per stage. */
  hardRulePoints: 40,
  /** Quiet windows that end an alert (2 minutes). */
  alertWindows: 24,
  /** Quiet windows that end a first quarantine (30 minutes). Doubled for a disconnect, and for each repeat. */
  quarantineWindows: 360,
  /** The longest hold (24 hours). */
  holdWindowsMax: 17_280,
  /** Open reports are sent again after this many windows, and expire after three times as many. */
  reportWindows: 6,
  /** Traffic is ignored for this many windows after a release, since it may have been sent or queued before. */
  graceWindows: 4,
  /** After a local release, other observers' reports are ignored for this many windows (1 hour). */
  exemptWindows: 720,
  /** A report from an observer with less weight counts only if this node sees the anomaly too. */
  weightMin: 0.3,
  /** A slower round trip marks a link as degraded. */
  slowRttMs: 1_000,
  /** History entries kept per peer; the oldest go first. */
  historyMax: 12,
  /** Baselines are saved after this many windows (3 hours), at each change of stage, and when the agent stops. */
  saveWindows: 2_160,
} as const;
