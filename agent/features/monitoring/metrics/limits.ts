/** Limits of metrics and their history. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const METRICS_LIMITS = {
  /** Time between samples. */
  sampleMs: 10 * SECOND,
  /** How long single samples are kept. */
  samplesKeptMs: DAY,
  /** The period over which samples are averaged for the long-term history. */
  rollupMs: 5 * MINUTE,
  /** How long the averages are kept. */
  rollupsKeptMs: 30 * DAY,
  /** Time between writes to the disk. Peers receive each sample at once. */
  flushMs: 10 * MINUTE,
  /** The largest size of the history on one node, including the copies of peers' samples. */
  databaseBytesMax: 32 * 1024 * 1024,
  /** The most samples that wait in memory while the disk cannot be written. */
  pendingRowsMax: 4_000,
  /** The most samples in one message. */
  rowsPerMessage: 400,
  /** The most plugin values that each stored sample keeps, the first by name. Alert rules see all values. */
  pluginSeriesMax: 24,
  /** The longest period that is drawn from single samples. Longer periods use the averages. */
  detailedQueryMsMax: 12 * HOUR,
  /**
   * How often `top` refreshes, and how long it waits for the nodes' current values. Values are reused for half this
   * time.
   */
  currentMs: 2 * SECOND,
  /** How long a peer may take to respond. */
  peerTimeoutMs: 3 * SECOND,
  /** The default port of the Prometheus endpoint. */
  port: 7_419,
  /**
   * The most mesh traffic per online node that counts as the agent's own. A sample period with more counts as a
   * transfer, which `metrics --cost` leaves out.
   */
  ownBytesPerSecondMax: 10_000,
  /** The most that an idle node in a mesh of five writes per day, with all features. */
  writeBudgetBytesPerDay: 50_000_000,
} as const;
