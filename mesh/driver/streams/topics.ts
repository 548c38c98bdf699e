/**
 * Best-effort publish/subscribe. A subscription holds one stream to each publisher, which supplies access control, flow
 * control and resume. Nothing is sent for a topic without subscribers.
 */
import { concat, u32 } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Millis } from '#core/time/time.ts';
import { TOPIC_LIMITS as LIMITS } from '#mesh/pubsub/limits.ts';
import { TopicLog, type TopicStats } from '#mesh/pubsub/topic-log.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import { Notifier } from './notifier.ts';
import { checkMessageSize } from './stream-handle.ts';
import type { ClientStream } from './stream.ts';
import type { Endpoint, Streams } from './streams.ts';

export interface Publisher<Message> {
  /** Sends a message to the current subscribers, without ever waiting for them. */
  publish(message: Message): void;
  stats(): TopicStats;
}

export interface Delivery {
  readonly from: string;
  /**
   * The number of this publisher's messages that were dropped just before this message, because the subscriber was too
   * slow.
   */
  readonly dropped: number;
}

/**
 * Receives a topic's messages. The same publisher's next message is delivered only after the returned promise settles.
 */
export type TopicListener<Message> = (message: Message, delivery: Delivery) => Promise<void> | void;

export interface SubscribeOptions {
  /**
   * Returns the identities of the publishers to follow; called again every few seconds. Default: all members that are
   * up, including this node.
   */
  readonly from?: () => readonly string[];
  /** Called when a publisher refuses or fails, or the listener throws. The subscription continues. */
  readonly onError?: (error: unknown, from: string) => void;
}

export interface Subscription {
  /** Resolves when each initial publisher has accepted the subscription or failed. */
  readonly ready: Promise<void>;
  /** Messages dropped so far, over all publishers. */
  readonly dropped: number;
  close(): void;
}

const EMPTY = new Uint8Array(0);
/** The size of the count of dropped messages that precedes each message. */
const COUNT_BYTES = 4;

export class Topics {
  readonly #streams: Streams;
  readonly #members: () => readonly string[];
  readonly #subscriptions = new Set<Subscription>();

  constructor(streams: Streams, status: () => StatusView) {
    this.#streams = streams;
    this.#members = () => {
      const { self, nodes } = status();
      return [self.aid, ...nodes.filter(({ liveness }) => liveness === 'up').map(({ aid }) => aid)];
    };
  }

  /**
   * Declares a topic and returns its publisher. The topic's `access` decides who may subscribe. Topics and streams
   * share one namespace.
   */
  declare(topic: Endpoint): Publisher<Uint8Array> {
    const log = new TopicLog();
    const changed = new Notifier();
    this.#streams.serve(topic, async (_request, stream) => {
      const cursor = log.subscribe();
      const { signal } = stream;
      signal.addEventListener('abort', changed.notify);
      try {
        await stream.write(EMPTY);
        while (!signal.aborted) {
          const entry = log.take(cursor);
          await (entry === undefined
            ? changed.wait()
            : stream.write(concat(u32(Math.min(entry.dropped, 0xffff_ffff)), entry.message)));
        }
      } finally {
        log.unsubscribe(cursor);
      }
    });
    return {
      publish(message) {
        checkMessageSize(message, LIMITS.messageBytesMax);
        log.publish(message);
        changed.notify();
      },
      stats: () => log.stats,
    };
  }

  subscribe(
    topic: Endpoint,
    listener: TopicListener<Uint8Array>,
    { from = this.#members, onError }: SubscribeOptions = {},
  ): Subscription {
    const sources = new Map<string, ClientStream<Uint8Array, Uint8Array>>();
    const retryAt = new Map<string, Millis>();
    let dropped = 0;

    const deliver = async (aid: string, bytes: Uint8Array): Promise<void> => {
      const missed = new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getUint32(0);
      dropped += missed;
      await listener(bytes.subarray(COUNT_BYTES), { from: aid, dropped: missed });
    };
    const follow = async (aid: string, settled: () => void): Promise<void> => {
      try {
        const stream = this.#streams.open(aid, topic, EMPTY);
        sources.set(aid, stream);
        await stream.read();
        settled();
        for await (const bytes of stream) await deliver(aid, bytes).catch((error: unknown) => onError?.(error, aid));
      } catch (error) {
        if (isFault(error, ERROR_CODE.nodeNotPermitted) || isFault(error, ERROR_CODE.streamNotOffered))
          retryAt.set(aid, performance.now() + LIMITS.refusedRetryMs);
        if (!isFault(error, ERROR_CODE.streamClosed)) onError?.(error, aid);
      } finally {
        sources.delete(aid);
        settled();
      }
    };
    const refresh = async (): Promise<void> => {
      const wanted = new Set(from());
      for (const [aid, stream] of sources) if (!wanted.has(aid)) stream.cancel();
      for (const [aid, at] of retryAt) if (at <= performance.now()) retryAt.delete(aid);
      const missing = [...wanted].filter((aid) => !sources.has(aid) && !retryAt.has(aid));
      await Promise.all(missing.map((aid) => new Promise<void>((resolve) => void follow(aid, resolve))));
    };
    // `from` can fail while the node restarts; the next refresh tries again.
    const tryRefresh = (): Promise<void> => refresh().catch((error: unknown) => onError?.(error, ''));

    const timer = setInterval(() => void tryRefresh(), LIMITS.refreshMs).unref();
    const subscription: Subscription = {
      ready: tryRefresh(),
      get dropped() {
        return dropped;
      },
      close: () => {
        clearInterval(timer);
        for (const stream of sources.values()) stream.cancel();
        this.#subscriptions.delete(subscription);
      },
    };
    this.#subscriptions.add(subscription);
    return subscription;
  }

  close(): void {
    for (const subscription of this.#subscriptions) subscription.close();
  }
}
