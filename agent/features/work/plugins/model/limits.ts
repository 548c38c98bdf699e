/** Limits of all plugins. The limits that depend on the tier are in tiers.ts. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const PLUGIN_LIMITS = {
  /** The most plugins in a mesh. */
  pluginsMax: 32,
  /** The most files in one plugin. */
  filesMax: 64,
  /** The largest total size of a plugin's files. */
  packageBytesMax: 16 * 1024 * 1024,
  /** The largest size of a plugin's manifest. */
  manifestBytesMax: 8 * 1024,
  /**
   * The most entries in each list of a plugin's manifest: its skills, its queries, a query's columns, and each
   * permission.
   */
  entriesMax: 8,
  /** The number of a plugin's versions that are kept: the installed version and those that `rollback` can return to. */
  releasesKept: 4,
  /** How long an uploaded package that no installation uses is kept; then it is deleted. */
  unusedPackageMs: HOUR,
  /** The longest time to fetch a plugin's package from another node. */
  fetchMsMax: 2 * MINUTE,
  /** How often a node compares its plugins with the mesh's record. */
  checkMs: 2 * SECOND,
  /** How long a node waits before it tries again to start a plugin that it refused. */
  refusedRetryMs: 10 * SECOND,
  /** The longest time that a plugin's code may take to load. */
  startMsMax: MINUTE,
  /** How long a plugin may fail to respond before it is killed. */
  watchdogMs: 30 * SECOND,
  /** The number of crashes on one node within `crashWindowMs` that disables a plugin on all nodes. */
  crashesMax: 3,
  /** The period over which a plugin's crashes are counted. */
  crashWindowMs: 10 * MINUTE,
  /** The delay before a crashed plugin's first restart; it doubles with each crash. */
  backoffMs: SECOND,
  /** The longest time that a plugin's query may take. */
  queryMsMax: 15 * SECOND,
  /** The interval between runs of the plugin queries that feed metrics. */
  metricsMs: 15 * SECOND,
  /** The most rows that a plugin's query returns; further rows are dropped. */
  rowsMax: 200,
  /** The most characters of one value in a query's row; a longer value is truncated. */
  valueCharactersMax: 200,
  /**
   * The largest size of each of these: a JavaScript skill's input and result, a file that the plugin reads, an HTTP
   * response, and the plugin's saved state.
   */
  payloadBytesMax: 1024 * 1024,
  /** The largest message from a plugin to the agent; a larger one counts as a crash. */
  messageBytesMax: 4 * 1024 * 1024,
  /** The most messages from a plugin in one second; more count as a crash. */
  messagesPerSecondMax: 5_000,
  /** The most API requests of a plugin in one second; more are refused. */
  requestsPerSecond: 100,
  /** The most API requests that a plugin may have open at one time; more are refused. */
  openRequestsMax: 16,
  /** The shortest sustained interval between a plugin's writes to `kv` and `state`. */
  writeIntervalMs: SECOND,
  /** The most writes of a plugin to `kv` and `state` in one burst. */
  writeBurst: 20,
  /** The longest time that a plugin's HTTP request may take. */
  httpMsMax: 10 * SECOND,
  /** The most keys of one plugin in the mesh's store. */
  keysMax: 64,
  /** The largest value of a plugin in the mesh's store. */
  valueBytesMax: 2 * 1024,
  /** The largest size of a tier-1 plugin's state folder; exceeding it counts as a crash. */
  stateBytesMax: 64 * 1024 * 1024,
  /** The most entries in a tier-1 plugin's state folder; exceeding it counts as a crash. */
  stateFilesMax: 10_000,
  /** The most memory of the QuickJS engine, which counts towards the tier's memory limit. */
  engineBytesMax: 32 * 1024 * 1024,
  /** The most log lines kept in memory for each plugin. */
  logLinesMax: 500,
  /** The most characters kept of one line of a plugin's log. */
  logCharactersMax: 500,
  /** The most distinct denied attempts that are recorded for each plugin. */
  denialsMax: 16,
  /** The largest size of a raw script's text. */
  scriptBytesMax: 32 * 1024,
  /** The longest time that a raw script may run. */
  scriptMsMax: 30 * SECOND,
  /** The most output that a raw script may write. */
  scriptOutputBytesMax: 1024 * 1024,
  /** The longest time from the approval of a raw script to its start. */
  scriptApprovalMs: 10 * MINUTE,
} as const;
