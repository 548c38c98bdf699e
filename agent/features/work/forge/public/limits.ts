import { DAY, MINUTE, SECOND } from '#core/time/time.ts';

export const FORGE_LIMITS = {
  /** The most model servers on one node; more are refused. */
  strikersMax: 16,
  /** The most models listed for one model server. */
  modelsMax: 100,
  /** The largest text of one chat request, and the most that is sent to a striker's node in one message. */
  requestBytesMax: 1024 * 1024,
  /** The largest request to the OpenAI-compatible endpoint, with its images or all its embedding inputs. */
  bodyBytesMax: 32 * 1024 * 1024,
  /** The most inputs in one embedding request, as at OpenAI. */
  embeddingInputsMax: 2_048,
  /** The number of embedding inputs that are sent to a model server at a time. */
  embeddingSliceInputs: 16,
  /** The bytes per token that are assumed when a model server cannot count a prompt's tokens. */
  bytesPerToken: 3,
  /** The largest response of a model server that is not streamed, or the largest event of a stream. */
  responseBytesMax: 1536 * 1024,
  /** The most requests that wait for one striker; more are refused. */
  queueMax: 64,
  /** The context size, in tokens, that is assumed for a model server that does not report one. */
  contextTokensDefault: 4_096,
  /** The interval between checks of a model server, and the time within which it must respond. */
  probeMs: 5 * SECOND,
  /** The longest time that a model server may take to load a model and read the prompt. */
  firstTokenMsMax: 10 * MINUTE,
  /** The longest pause in an answer; after a longer one, the answer counts as broken. */
  stallMsMax: 30 * SECOND,
  /**
   * The longest pause in the answer to a request with tools, if the model server sends a tool call only when it is
   * complete.
   */
  toolCallMsMax: 20 * MINUTE,
  /** The interval between keep-alive comments on an idle stream to an API client, so that the client keeps waiting. */
  commentMs: 15 * SECOND,
  /** The interval at which a striker's node reports progress during a request. */
  keepAliveMs: SECOND,
  /** How long a striker's node may send nothing before the request moves to another striker. */
  silenceMsMax: 4 * SECOND,
  /** The most attempts for one request, over all strikers. */
  attemptsMax: 4,
  /** The most prompts in one batch. */
  batchItemsMax: 10_000,
  /** The largest total size of the prompts in one batch. */
  batchBytesMax: 16 * 1024 * 1024,
  /**
   * The shortest time that a jury's remaining strikers get once a majority agrees. They get as long again as the
   * majority took, if that is longer.
   */
  juryGraceMs: 5 * SECOND,
  /** The time in which a striker regains half of the rank that it lost. */
  rankRecoveryMs: DAY,
  /** How long usage records are kept. */
  usageMsMax: 400 * DAY,
} as const;
