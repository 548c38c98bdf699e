/** Limits of tasks. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const TASK_LIMITS = {
  /** The most words in one command; more are refused before anything is sent. */
  wordsMax: 512,
  /** The largest size of one command; a larger one is refused before anything is sent. */
  commandBytesMax: 48 * 1024,
  /** The most environment variables given to a command. */
  variablesMax: 64,
  /** The most characters in one environment variable. */
  variableCharactersMax: 8_192,
  /** The most files sent with a command. */
  filesMax: 64,
  /** The largest total size of the files sent with a command. */
  filesBytesMax: 256 * 1024 * 1024,
  /** The default run time of a command; then its whole process tree is killed. */
  timeoutMsDefault: HOUR,
  /** The longest run time that a command may ask for. */
  timeoutMsMax: DAY,
  /** How long a grant for one run stays valid if the command has not started. */
  runGrantMs: HOUR,
  /** How long a command of another mesh may run, unless the owner sets a limit. */
  siteTimeoutMs: 10 * MINUTE,
  /** The most tasks of another mesh that run at once, unless the owner sets a limit. */
  siteTasksDefault: 2,
  /** How long another mesh that runs a task may be unreachable; then the task's outcome is unknown. */
  siteSilentMsMax: HOUR,
  /** The longest wait for more output in one call to another mesh. */
  siteWaitMs: 5 * SECOND,
  /** The most output of one command that is stored. Further output goes only to an attached client, without limit. */
  outputBytesMax: 8 * 1024 * 1024,
  /** The smallest limit on its stored output that a task can request. */
  storedBytesMin: 64 * 1024,
  /** How long a command whose output exceeds the stored limit waits for a client to attach; then it is stopped. */
  attachMsMax: 5 * SECOND,
  /** How long a task's input and output are buffered, so that they travel in full messages. */
  coalesceMs: 20,
  /** The amount of unread live output at which a command is paused. */
  liveBufferBytes: 128 * 1024,
  /** The run time after which a task is recorded on disk, so that it is listed as interrupted after a power loss. */
  recordAfterMs: 250,
  /** The smallest memory limit that can be requested. */
  memoryBytesMin: 4 * 1024 * 1024,
  /**
   * The most concurrent commands for each processor core. A full node is skipped, and if all are full the command is
   * queued.
   */
  tasksPerCore: 2,
  /** The load in percent that a full node reports. */
  fullPercent: 1_000,
  /** How many of the best nodes are asked for their load. */
  askedMax: 8,
  /** How long a node may take to report its load. */
  askedMsMax: 500,
  /** How long a node that ranks first because of a preference may take to report its load. */
  preferredMsMax: 3 * SECOND,
  /**
   * How many times a node that did not acknowledge a task is asked about it before the task is assumed to have started.
   */
  askAgainMax: 8,
  /** How long a request to a node may take, on top of any wait that it asks for. */
  answerMsMax: 10 * SECOND,
  /** How long a node may take to cancel a task before it counts as unreachable. */
  cancelMsMax: 4 * SECOND,
  /** The most unreachable nodes that the result of a cancellation lists. */
  unreachedMax: 16,
  /** The longest wait for more output in one request. */
  waitMsMax: 10 * SECOND,
  /** The most output in one response from a member that is not trusted yet. */
  pieceBytesNewcomer: 3_000,
  /** The most output in one response from a trusted member. */
  pieceBytes: 48 * 1024,
  /** The most output in one response to the command line. */
  pieceBytesLocal: 512 * 1024,
  /** The amount of unread standard input at which a caller of `task-write` is told to wait. */
  inputWaitingBytesMax: 1024 * 1024,
  /**
   * How long the node that runs a task may fail to respond; then the outcome is unknown and a later result is refused.
   */
  silentMsMax: 30 * SECOND,
  /** The age at which a stored result is deleted. */
  keptMs: DAY,
  /** The most stored task results; the oldest are deleted first. */
  keptMax: 1_000,
  /** The largest total size of stored task results; the oldest are deleted first. */
  keptBytesMax: 128 * 1024 * 1024,
  /** The most results that a node copies from other nodes at once; more are refused. */
  copiesMax: 16,
  /** How long copying a result from another node may take; a slower copy is dropped. */
  copyMsMax: 5 * MINUTE,
  /** The size of the obsolete records in the queue file at which the file is compacted. */
  queueWasteBytesMax: 4 * 1024 * 1024,
  /** How often expired results are deleted. */
  sweepMs: 10 * MINUTE,
} as const;

export const DRAIN_LIMITS = {
  /** How often a draining node checks what it still holds. */
  lookMs: SECOND,
  /** The most tasks that a draining node lists for the other members; the rest are only counted. */
  namedMax: 64,
  /** The most characters of each command in a draining node's list of tasks; the rest is cut off. */
  commandCharactersMax: 80,
  /** The most results that a draining node looks up or copies at once. */
  copiesAtOnce: 16,
  /** The delay before offering a result again that every reachable node refused. */
  retryMs: 3 * SECOND,
} as const;
