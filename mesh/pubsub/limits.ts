/** Limits of topics. */
import { SECOND } from '#core/time/time.ts';

export const TOPIC_LIMITS = {
  /** One message; a larger one is refused at the publisher. */
  messageBytesMax: 64 * 1024,
  /** Messages queued for one subscriber; beyond it the oldest are dropped and counted. */
  queuedMessagesMax: 1_024,
  /** Bytes queued for one subscriber; beyond it the oldest messages are dropped and counted. */
  queuedBytesMax: 1024 * 1024,
  /** A subscription looks for new and returned publishers this often. */
  refreshMs: 3 * SECOND,
  /** A publisher that refused a subscription is asked again after this long. */
  refusedRetryMs: 30 * SECOND,
} as const;
