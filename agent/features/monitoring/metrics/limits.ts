/** Limits of metrics and their history. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const METRICS_LIMITS = {
  /** Time between samples. */
  sampleMs: 10 * SECOND,
  /** How long single samples are kept. */
  samplesKeptMs: DAY,
  /** Older history is kept as means over this period. */
  rollupMs: 5 * MINUTE,
  /** How long the means are kept. */
  rollupsKeptMs: 30 * DAY,
  /** Time between writes to the disk. Peers receive each sample at once. */
  flushMs: 10 * MINUTE,
  /** Size of the history on one node, copies included. */
  databaseBytesMax: 32 * 1024 * 1024,
  /** Samples that wait in memory while the disk cannot be written. */
  pendingRowsMax: 4_000,
  /** Samples in one message. */
  rowsPerMessage: 400,
  /** Values of plugins that each sample keeps, the first by name. Alert rules see all. */
  pluginSeriesMax: 24,
  /** Longer periods are drawn from the means. */
  detailedQueryMsMax: 12 * HOUR,
  /** Current values are requested again when they are older than this. */
  currentMs: 2 * SECOND,
  /** How long a peer may take to answer. */
  peerTimeoutMs: 3 * SECOND,
  /** The default port of the Prometheus endpoint. */
  port: 7_419,
  /** Per node online. A sample period with more mesh traffic counts as a transfer, which `metrics --cost` leaves out. */
  ownBytesPerSecondMax: 10_000,
  /** The most that an idle node in a mesh of five writes per day, with all features. */
  writeBudgetBytesPerDay: 50_000_000,
} as const;
