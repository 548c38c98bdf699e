import { DAY, MINUTE, SECOND } from '#core/time/time.ts';

export const FORGE_LIMITS = {
  /** Model servers on one node; more are refused. */
  strikersMax: 16,
  /** Models listed for one server. */
  modelsMax: 100,
  /** One request as JSON; a larger one is refused. */
  requestBytesMax: 1024 * 1024,
  /** One response of a model server that is not streamed, or one event of a stream. */
  responseBytesMax: 1536 * 1024,
  /** Requests that wait for one striker; more are refused. */
  queueMax: 64,
  /** Context size assumed for a server that does not state one. */
  contextTokensDefault: 4_096,
  /** A server is checked this often, and must answer within this time. */
  probeMs: 5 * SECOND,
  /** A server may take this long to load a model and read the prompt. */
  firstTokenMsMax: 10 * MINUTE,
  /** An answer that pauses this long counts as broken. */
  stallMsMax: 30 * SECOND,
  /** A striker's node reports this often during a request. */
  keepAliveMs: SECOND,
  /** A request moves to another striker when its node has been silent this long. */
  silenceMsMax: 4 * SECOND,
  /** Attempts for one request. */
  attemptsMax: 4,
  /** Prompts in one batch. */
  batchItemsMax: 10_000,
  /** All prompts of one batch together. */
  batchBytesMax: 16 * 1024 * 1024,
  /** Once a majority agrees, the other jurors get as long again, and at least this long. */
  juryGraceMs: 5 * SECOND,
  /** Half of a lost rank returns in this time. */
  rankRecoveryMs: DAY,
  /** Usage is kept this long. */
  usageMsMax: 400 * DAY,
} as const;
