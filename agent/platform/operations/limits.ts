/** Limits and timing of long operations. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const OPERATION_LIMITS = {
  /** Characters of an operation's input as JSON; a larger one is refused. */
  inputCharactersMax: 32_768,
  /** Characters of a result, or of the checkpoint of an operation that may move; a larger one stops the operation. */
  progressCharactersMax: 16_384,
  /** Bytes of an operation's private data as JSON; more is refused. */
  privateBytesMax: 384 * 1024 * 1024,
  /** The most voters that get a copy of an operation's private data. */
  standbysMax: 2,
  /** The most bytes of private data that are copied to voters; with more, the operation stays on its node. */
  standbyBytesMax: 16 * 1024 * 1024,
  /** The time that a voter has to store a copy of an operation's private data. */
  standbyMs: 20 * SECOND,
  /** Characters of a title or of a step's text; a longer one is cut. */
  textCharactersMax: 500,
  /** Operations that are running or stopped; a further one is refused. A local operation counts only its own node's. */
  openMax: 64,
  /** Operations that stay in the list after their end. */
  endedMax: 20,
  /** Time to sign a prepared operation. */
  signatureMs: 15 * MINUTE,
  /** Time without progress after which an operation counts as stuck, unless its kind sets another. */
  patienceMs: 5 * MINUTE,
  /** Time after which a call that keeps failing, or a wait for something that is missing, is a problem. */
  obstacleMs: 20 * SECOND,
  /** The time without another failure after which a step's failing call is no longer reported as a problem. */
  obstacleValidMs: 2 * MINUTE,
  /** The shortest time between two changes of the text that says why an operation cannot continue. */
  obstacleTextMs: 5 * MINUTE,
  /** The shortest delay before a step is retried, or a waiting operation checks again. */
  retryMsMin: 200,
  /** The longest delay between retries of an operation that is not stuck. */
  retryMsMax: 2 * SECOND,
  /** The delay between retries of a stuck operation. */
  stuckRetryMs: 30 * SECOND,
  /** Interval at which a node looks for operations to continue. */
  reviewMs: 5 * SECOND,
  /** Time for the voters to approve a step by themselves, before a client is asked to sign. */
  approvalMs: 2 * SECOND,
  /** Events of one operation in memory; the oldest are dropped. */
  eventsMax: 5_000,
  /** Characters of events in one response to a follower. */
  eventCharactersMax: 24_000,
  /** Time for which a node keeps the events of an operation that has ended. */
  eventsMs: 10 * MINUTE,
  /** The longest time that a request to follow an operation waits for new events. */
  pollMs: 5 * SECOND,
} as const;
