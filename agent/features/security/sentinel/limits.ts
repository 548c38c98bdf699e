/** Sentinel's thresholds. Durations count sampling windows, so sleep and clock changes do not shorten them. */
export const SENTINEL_LIMITS = {
  /** Length of one sampling window. */
  windowMs: 5_000,
  /** The number of sampling windows in a minute. */
  minute: 12,
  /** The minutes of traffic that are needed before a peer's baseline is used. Fixed limits apply at once. */
  learningMinutes: 60,
  /** The minutes over which a peer's baseline is averaged. */
  memoryMinutes: 360,
  /** The most that a learnt baseline rises in a day, as a natural logarithm. This is about a doubling. */
  driftPerDay: 0.7,
  /** The number of messages in a window that is never an anomaly. */
  messagesMin: 20,
  /** The fixed limit of a peer's messages in a window. */
  messagesMax: 1_000,
  /** The number of distinct unknown methods that a peer may call in a minute; more raise an alert. */
  methodsUsual: 8,
  /** The fixed limit of distinct unknown methods that a peer calls in a minute. */
  methodsMax: 20,
  /** The fixed limit of a peer's malformed requests in a minute. */
  malformedMax: 10,
  /** The fixed limit of a peer's protocol violations in ten minutes. */
  violationsMax: 2,
  /** The number of refused calls that a peer may have in a window; more raise an alert. */
  refusedMax: 500,
  /** The number of connections to closed ports that are tolerated in a window; more raise an alert. */
  portsMax: 200,
  /** The number of windows over which a peer's deletions, overwrites and refused requests are added up (10 minutes). */
  activityWindows: 120,
  /** How many stored files of other nodes a peer may delete or overwrite in 10 minutes; more raise an alert. */
  harmUsual: 100,
  /**
   * The fixed limit of other nodes' stored files that a peer deletes or overwrites in 10 minutes; more quarantine it at
   * once.
   */
  harmMax: 400,
  /**
   * The fixed limit of a peer's refused requests in 10 minutes. It applies only if it is exceeded on at least two
   * nodes.
   */
  refusalsMax: 10,
  /** The factor by which an hour's activity must exceed the peer's busiest hour to raise a notice. */
  volumeFactor: 10,
  /** The number of requests of one kind in an hour that never raises a notice of unusual volume. */
  volumeMin: 1_000,
  /** How many windows a notice lasts (24 hours). */
  noticeWindows: 17_280,
  /**
   * How many windows a notice of mass deletion or overwriting lasts (30 days), as long as the file store keeps what an
   * undo needs.
   */
  harmNoticeWindows: 518_400,
  /**
   * For how many windows a node raises no notices about its known peers after an update from a release without activity
   * records, or the loss of its records (7 days).
   */
  relearningWindows: 120_960,
  /** The most hourly activity entries kept per peer. */
  activityEntriesMax: 48,
  /**
   * The number of windows after which an observer sends its summary again. A summary expires after three times as many.
   */
  summaryWindows: 12,
  /**
   * The number of windows after which a summary expires if there is no link to its author (1 hour, the length of a
   * first disconnect).
   */
  unlinkedSummaryWindows: 720,
  /**
   * The points at which a peer reaches the next stage. A statistical anomaly scores one per window, which takes 10
   * minutes.
   */
  stagePoints: 120,
  /**
   * The points that a peer gets for each window in which it exceeds a fixed limit, which makes 15 seconds per stage.
   */
  hardRulePoints: 40,
  /** The number of quiet windows after which no further stage is announced for a peer. */
  pauseWindows: 3,
  /** The number of windows without a call of a drill after which the drill and its restrictions end. */
  drillEndWindows: 3,
  /** The number of quiet windows that end an alert (2 minutes). */
  alertWindows: 24,
  /**
   * The number of quiet windows that end a first quarantine (30 minutes). It doubles for a disconnect, and for each
   * repeat.
   */
  quarantineWindows: 360,
  /** The most quiet windows that are needed to end a quarantine or a disconnect (24 hours). */
  holdWindowsMax: 17_280,
  /**
   * The number of windows after which an observer sends an open report again. A report expires after three times as
   * many.
   */
  reportWindows: 6,
  /**
   * For how many windows a peer's traffic is ignored after its release, since it may have been sent or queued before.
   */
  graceWindows: 4,
  /** For how many windows other observers' reports about a peer are ignored after a local release (1 hour). */
  exemptWindows: 720,
  /**
   * The weight, from its record of confirmed accusations, below which an observer's report counts only if this node
   * sees the anomaly too.
   */
  weightMin: 0.3,
  /** The round-trip time above which a link counts as degraded. */
  slowRttMs: 1_000,
  /** The most history entries kept per peer; the oldest are dropped first. */
  historyMax: 12,
  /**
   * The number of windows between saves of the baselines (3 hours). They are also saved at each change of stage, and
   * when the agent stops.
   */
  saveWindows: 2_160,
} as const;
