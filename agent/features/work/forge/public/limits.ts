import { DAY, MINUTE, SECOND } from '#core/time/time.ts';

export const FORGE_LIMITS = {
  /** Model servers on one node; more are refused. */
  strikersMax: 16,
  /** Models listed for one server. */
  modelsMax: 100,
  /** The text of one chat request, and what is sent to a striker's node in one message. */
  requestBytesMax: 1024 * 1024,
  /** One request to the endpoint, with its images or all its embedding inputs. */
  bodyBytesMax: 32 * 1024 * 1024,
  /** Inputs of one embedding request, as at OpenAI. */
  embeddingInputsMax: 2_048,
  /** They are sent to the server in slices of this many. */
  embeddingSliceInputs: 16,
  /** Assumed where a server cannot count a prompt's tokens. */
  bytesPerToken: 3,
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
  /** The same for a request with tools, if the server sends a call only when it is complete. */
  toolCallMsMax: 20 * MINUTE,
  /** A silent stream to an API client gets a comment this often, so that the client keeps waiting. */
  commentMs: 15 * SECOND,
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
