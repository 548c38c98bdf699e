/** Typed publish/subscribe between members, as declared in the features' contracts. Best effort: nothing is stored or replayed. */
import { assert } from '#core/errors/assert.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Publisher, SubscribeOptions, Subscription, TopicListener, Topics } from '#mesh/driver/streams/topics.ts';
import type { TopicStats } from '#mesh/pubsub/topic-log.ts';
import type { Declared, MessageOf, SentMessageOf, TopicSpec } from '../contract/contract.ts';
import { pack, unpack } from '../codec/payload.ts';
import { validate } from '../codec/validate.ts';

type Specs = Declared<'topics'>;

export interface TopicClient {
  /** Sends a message to the topic's subscribers without waiting. If there are none, the message is discarded. */
  publish<Name extends keyof Specs>(name: Name, message: SentMessageOf<Specs[Name], 'message'>): void;
  /**
   * Subscribes to a topic on all nodes. Resolves when the current publishers have responded; nodes that start later are
   * added within seconds.
   */
  subscribe<Name extends keyof Specs>(
    name: Name,
    listener: TopicListener<MessageOf<Specs[Name], 'message'>>,
    options?: SubscribeOptions,
  ): Promise<Subscription>;
  /** This node's counters as a publisher, since its first subscriber. */
  stats(name: keyof Specs): TopicStats;
}

export class PeerTopics implements TopicClient {
  readonly #topics: Topics;
  readonly #find: (name: string) => Promise<TopicSpec | undefined>;
  readonly #log: Log;
  readonly #publishers = new Map<string, Publisher<Uint8Array>>();

  constructor(topics: Topics, find: (name: string) => Promise<TopicSpec | undefined>, log: Log) {
    this.#topics = topics;
    this.#find = find;
    this.#log = log;
  }

  publish<Name extends keyof Specs>(name: Name, message: SentMessageOf<Specs[Name], 'message'>): void {
    // The copy keeps a queued message from holding on to the packer's whole buffer.
    this.#publishers.get(name)?.publish(new Uint8Array(pack(message)));
  }

  async subscribe<Name extends keyof Specs>(
    name: Name,
    listener: TopicListener<MessageOf<Specs[Name], 'message'>>,
    options: SubscribeOptions = {},
  ): Promise<Subscription> {
    const spec = await this.#find(name);
    assert(spec !== undefined, 'a topic is named after the feature that declares it');
    const subscription = this.#topics.subscribe(
      { name, access: spec.access },
      (bytes, delivery) =>
        listener(validate(spec.message, unpack(bytes)) as MessageOf<Specs[Name], 'message'>, delivery),
      { onError: (error) => this.#log('debug', `subscription to ${String(name)}: ${messageOf(error)}`), ...options },
    );
    await subscription.ready;
    return subscription;
  }

  stats(name: keyof Specs): TopicStats {
    return this.#publishers.get(name)?.stats() ?? { subscribers: 0, published: 0, dropped: 0, queuedBytes: 0 };
  }

  /** Registers a declared topic with the node. */
  async load(name: string): Promise<void> {
    const spec = await this.#find(name);
    if (spec !== undefined && !this.#publishers.has(name))
      this.#publishers.set(name, this.#topics.declare({ name, access: spec.access }));
  }
}
