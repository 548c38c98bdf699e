/** Limits of plugins. Those of each tier are in tiers.ts. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const PLUGIN_LIMITS = {
  /** Plugins in a mesh. */
  pluginsMax: 32,
  /** Files of one plugin. */
  filesMax: 64,
  /** Total size of a plugin's files. */
  packageBytesMax: 16 * 1024 * 1024,
  /** Size of a plugin's manifest. */
  manifestBytesMax: 8 * 1024,
  /** Skills, queries, columns of a query, and entries of each permission. */
  entriesMax: 8,
  /** The installed version and those that `rollback` can return to. */
  releasesKept: 4,
  /** An uploaded package that no installation uses is deleted after this time. */
  unusedPackageMs: HOUR,
  /** Time to fetch a package from another node. */
  fetchMsMax: 2 * MINUTE,
  /** How often a node compares its plugins with the mesh's record. */
  checkMs: 2 * SECOND,
  /** Time until a node tries again to start a plugin that it refused. */
  refusedRetryMs: 10 * SECOND,
  /** Time for a plugin's code to load. */
  startMsMax: MINUTE,
  /** A plugin that does not answer for this long is killed. */
  watchdogMs: 30 * SECOND,
  /** So many crashes on one node within `crashWindowMs` disable a plugin on all nodes. */
  crashesMax: 3,
  /** The period over which a plugin's crashes are counted. */
  crashWindowMs: 10 * MINUTE,
  /** Delay before the first restart; it doubles with each crash. */
  backoffMs: SECOND,
  /** Time for a query. */
  queryMsMax: 15 * SECOND,
  /** Interval of the queries that feed metrics. */
  metricsMs: 15 * SECOND,
  /** Rows of a query. More are cut off. */
  rowsMax: 200,
  /** Characters of one value in a row. More are cut off. */
  valueCharactersMax: 200,
  /** Input and result of a JavaScript skill, a file that it reads, an HTTP response, and its saved state. */
  payloadBytesMax: 1024 * 1024,
  /** One message from a plugin. A larger one counts as a crash. */
  messageBytesMax: 4 * 1024 * 1024,
  /** A plugin's messages in a second. More count as a crash. */
  messagesPerSecondMax: 5_000,
  /** A plugin's API requests per second. More are refused. */
  requestsPerSecond: 100,
  /** A plugin's API requests at one time. More are refused. */
  openRequestsMax: 16,
  /** Sustained interval between writes to `kv` and `state`. */
  writeIntervalMs: SECOND,
  /** Writes to `kv` and `state` in one burst. */
  writeBurst: 20,
  /** Time for an HTTP request. */
  httpMsMax: 10 * SECOND,
  /** Keys of a plugin in the mesh's store. */
  keysMax: 64,
  /** Size of one value of a plugin in the mesh's store. */
  valueBytesMax: 2 * 1024,
  /** Size of a tier-1 plugin's state folder. More counts as a crash. */
  stateBytesMax: 64 * 1024 * 1024,
  /** Entries of a tier-1 plugin's state folder. More count as a crash. */
  stateFilesMax: 10_000,
  /** Memory of the QuickJS engine, inside the tier's limit. */
  engineBytesMax: 32 * 1024 * 1024,
  /** Log lines kept in memory for each plugin. */
  logLinesMax: 500,
  /** Characters of one log line. */
  logCharactersMax: 500,
  /** Different denied attempts that are kept for each plugin. */
  denialsMax: 16,
  /** Text of a raw script. */
  scriptBytesMax: 32 * 1024,
  /** Run time of a raw script. */
  scriptMsMax: 30 * SECOND,
  /** Output of a raw script. */
  scriptOutputBytesMax: 1024 * 1024,
  /** Time from the approval of a raw script to its start. */
  scriptApprovalMs: 10 * MINUTE,
} as const;
