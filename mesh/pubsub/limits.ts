/** Limits of topics. */
import { SECOND } from '#core/time/time.ts';

export const TOPIC_LIMITS = {
  /** The largest message on a topic; a larger message is refused at the publisher. */
  messageBytesMax: 64 * 1024,
  /** The most messages queued for one subscriber; beyond this limit the oldest are dropped and counted. */
  queuedMessagesMax: 1_024,
  /** The most bytes queued for one subscriber; beyond this limit the oldest messages are dropped and counted. */
  queuedBytesMax: 1024 * 1024,
  /** The interval at which a subscription looks for publishers that are new or back online. */
  refreshMs: 3 * SECOND,
  /** The delay before a subscription is retried at a publisher that refused it. */
  refusedRetryMs: 30 * SECOND,
} as const;
