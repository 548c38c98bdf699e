/** Limits of tasks. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const TASK_LIMITS = {
  /** Words of one command; more are refused before anything is sent. */
  wordsMax: 512,
  /** Bytes of one command; more are refused before anything is sent. */
  commandBytesMax: 48 * 1024,
  /** Variables given to a command. */
  variablesMax: 64,
  /** Length of one variable. */
  variableCharactersMax: 8_192,
  /** Files given to a command. */
  filesMax: 64,
  /** Total size of the files given to a command. */
  filesBytesMax: 256 * 1024 * 1024,
  /** The default run time of a command; then its whole process tree is killed. */
  timeoutMsDefault: HOUR,
  /** The longest run time that a command may ask for. */
  timeoutMsMax: DAY,
  /** A grant for one run expires if the command has not started within this time. */
  runGrantMs: HOUR,
  /** How long a command of another mesh may run, unless the owner sets a limit. */
  siteTimeoutMs: 10 * MINUTE,
  /** Tasks of another mesh that run at once, unless the owner sets a limit. */
  siteTasksDefault: 2,
  /** If the mesh that runs a task is unreachable this long, the outcome is unknown. */
  siteSilentMsMax: HOUR,
  /** The longest wait for more output in one call to another mesh. */
  siteWaitMs: 5 * SECOND,
  /** Output of one command that is stored. Further output goes only to an attached client, without limit. */
  outputBytesMax: 8 * 1024 * 1024,
  /** The least that a task can ask to have stored instead. */
  storedBytesMin: 64 * 1024,
  /** A command with further output waits this long for a client to attach, and is then stopped. */
  attachMsMax: 5 * SECOND,
  /** Input and output wait this long for more, so that they travel in full messages. */
  coalesceMs: 20,
  /** Unread live output at which the command has to wait. */
  liveBufferBytes: 128 * 1024,
  /** A task that has run this long is recorded on disk, so that it is listed as interrupted after a power loss. */
  recordAfterMs: 250,
  /** The smallest memory limit that can be requested. */
  memoryBytesMin: 4 * 1024 * 1024,
  /** Concurrent commands per processor. A full node is skipped, and if all are full the command is queued. */
  tasksPerCore: 2,
  /** The load in percent that a full node reports. */
  fullPercent: 1_000,
  /** How many of the best nodes are asked for their load. */
  askedMax: 8,
  /** How long a node may take to report its load. */
  askedMsMax: 500,
  /** The same time for a node that ranks first because of a preference. */
  preferredMsMax: 3 * SECOND,
  /** How often a node that did not acknowledge an order is asked about it before the task is assumed to have started. */
  askAgainMax: 8,
  /** How long a request to a node may take, on top of any wait that it asks for. */
  answerMsMax: 10 * SECOND,
  /** How long a node may take to cancel a task before it counts as unreachable. */
  cancelMsMax: 4 * SECOND,
  /** Unreachable nodes that a cancellation lists. */
  unreachedMax: 16,
  /** The longest wait for more output in one request. */
  waitMsMax: 10 * SECOND,
  /** Output bytes in one response to a newcomer. */
  pieceBytesNewcomer: 3_000,
  /** Output bytes in one response to a member that is not a newcomer. */
  pieceBytes: 48 * 1024,
  /** Output bytes in one response to the command line. */
  pieceBytesLocal: 512 * 1024,
  /** One chunk of standard input in version 1 calls. */
  inputPieceBytes: 96 * 1024,
  /** Unread standard input at which the sender of version 1 calls is told to wait. */
  inputWaitingBytesMax: 1024 * 1024,
  /** If the node running a task is silent this long, the outcome is unknown and a later result is refused. */
  silentMsMax: 30 * SECOND,
  /** The age at which a stored result is deleted. */
  keptMs: DAY,
  /** Stored results; the oldest are deleted first. */
  keptMax: 1_000,
  /** Total size of stored results; the oldest are deleted first. */
  keptBytesMax: 128 * 1024 * 1024,
  /** Concurrent incoming result copies; more are refused. */
  copiesMax: 16,
  /** Time for an incoming result copy; a slower one is dropped. */
  copyMsMax: 5 * MINUTE,
  /** Obsolete bytes in the queue file at which it is compacted. */
  queueWasteBytesMax: 4 * 1024 * 1024,
  /** How often expired results are deleted. */
  sweepMs: 10 * MINUTE,
} as const;

export const DRAIN_LIMITS = {
  /** How often a draining node checks what it still holds. */
  lookMs: SECOND,
  /** Tasks that it lists for the other members; the rest are only counted. */
  namedMax: 64,
  /** Characters of a command in that list; more are cut. */
  commandCharactersMax: 80,
  /** Results that are looked up or copied concurrently. */
  copiesAtOnce: 16,
  /** The delay before offering a result again that every reachable node refused. */
  retryMs: 3 * SECOND,
} as const;
