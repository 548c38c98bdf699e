/** Bounds of work that nodes do for each other. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const TASK_LIMITS = {
  /** Words of one command, and the bytes of all of them; more are refused before anything is sent. */
  wordsMax: 512,
  commandBytesMax: 48 * 1024,
  /** Variables given to a command, and the length of each. */
  variablesMax: 64,
  variableCharactersMax: 8_192,
  /** Files given to a command, and the bytes of all of them. */
  filesMax: 64,
  filesBytesMax: 256 * 1024 * 1024,
  /** How long a command may run where nobody says so, and at most; then its whole process tree is ended. */
  timeoutMsDefault: HOUR,
  timeoutMsMax: DAY,
  /** A grant for one run expires if the command has not started within this time. */
  runGrantMs: HOUR,
  /** How long a command of another mesh may run. */
  siteTimeoutMs: 10 * MINUTE,
  /** Output of one command that is stored. Further output goes only to an attached client, without limit. */
  outputBytesMax: 8 * 1024 * 1024,
  /** A command with further output waits this long for a client to attach, and is then stopped. */
  attachMsMax: 5 * SECOND,
  /** Unread live output at which the command has to wait. */
  liveBufferBytes: 128 * 1024,
  /** A task that has run this long is recorded on disk, so that it is listed as interrupted after a power loss. */
  recordAfterMs: 250,
  /** The smallest memory limit that can be requested. */
  memoryBytesMin: 4 * 1024 * 1024,
  /** Commands at one time, for each processor of a node; above, another node is tried, and where none is left, the command waits. */
  tasksPerCore: 2,
  /** What a node says that has no room for a further command, as a share of its processors in percent. */
  fullPercent: 1_000,
  /** Nodes that are asked how busy they are before one is chosen, the best, and how long that may take. */
  askedMax: 8,
  askedMsMax: 500,
  /** The same time for a node that ranks first because of a preference. */
  preferredMsMax: 3 * SECOND,
  /** How often a node that did not answer an order is asked whether it has it, as long after each other, before it counts as begun. */
  askAgainMax: 8,
  /** How long a question to a node may take, on top of the wait that it asks for. */
  answerMsMax: 10 * SECOND,
  /** How long a node may take to end a task before it counts as one that cannot be told now, and the most of these that are named. */
  cancelMsMax: 4 * SECOND,
  unreachedMax: 16,
  /** Longest wait for further output in one question. */
  waitMsMax: 10 * SECOND,
  /** Output in one answer: to a peer that is a newcomer to us, to others, and to the command line. */
  pieceBytesNewcomer: 3_000,
  pieceBytes: 48 * 1024,
  pieceBytesLocal: 512 * 1024,
  /** Standard input through version 1 calls: one chunk, and the unread bytes at which the sender is told to wait. */
  inputPieceBytes: 96 * 1024,
  inputWaitingBytesMax: 1024 * 1024,
  /** A node that runs a command for us and is silent for so long: the outcome is unknown, and a later one is refused. */
  silentMsMax: 30 * SECOND,
  /** Results are kept for so long, in so many files of so many bytes altogether; the oldest go first. */
  keptMs: DAY,
  keptMax: 1_000,
  keptBytesMax: 128 * 1024 * 1024,
  /** Results that members bring here at one time, and how long each may take; more are refused, and slower ones are not kept. */
  copiesMax: 16,
  copyMsMax: 5 * MINUTE,
  /** What the file of the queue may hold beyond what counts, before it is written anew. */
  queueWasteBytesMax: 4 * 1024 * 1024,
  /** How often old results are looked for. */
  sweepMs: 10 * MINUTE,
} as const;

export const DRAIN_LIMITS = {
  /** How often a node that is taken out of service looks what it still holds. */
  lookMs: SECOND,
  /** Tasks that it names to the others; of more they hear the number. */
  namedMax: 64,
  /** Characters of a command in that list; more are cut. */
  commandCharactersMax: 80,
  /** Results that are looked for at other nodes, or copied there, at one time. */
  copiesAtOnce: 16,
  /** A result that nobody wants who can be asked is offered again after so long. */
  retryMs: 3 * SECOND,
} as const;
