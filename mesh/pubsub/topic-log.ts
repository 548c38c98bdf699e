/**
 * The publisher's side of a topic. Subscribers share one bounded queue and each has a cursor into it, so memory does
 * not grow with their number and a slow subscriber delays nobody else.
 */
import { TOPIC_LIMITS as LIMITS } from './limits.ts';

/** Sequence number of a subscriber's next message. */
export interface Cursor {
  next: number;
}

export interface TopicEntry {
  readonly message: Uint8Array;
  /** The number of messages that this subscriber missed immediately before this message. */
  readonly dropped: number;
}

export interface TopicStats {
  readonly subscribers: number;
  readonly published: number;
  /** The number of dropped messages, summed over all subscribers. */
  readonly dropped: number;
  readonly queuedBytes: number;
}

export class TopicLog {
  readonly #cursors = new Set<Cursor>();
  readonly #queue: Uint8Array[] = [];
  #first = 0;
  #bytes = 0;
  #dropped = 0;

  get stats(): TopicStats {
    return {
      subscribers: this.#cursors.size,
      published: this.#first + this.#queue.length,
      dropped: this.#dropped,
      queuedBytes: this.#bytes,
    };
  }

  /** Adds a subscriber and returns its cursor, which starts at the next message published. */
  subscribe(): Cursor {
    const cursor = { next: this.#first + this.#queue.length };
    this.#cursors.add(cursor);
    return cursor;
  }

  unsubscribe(cursor: Cursor): void {
    this.#cursors.delete(cursor);
    this.#trim();
  }

  publish(message: Uint8Array): void {
    this.#queue.push(message);
    this.#bytes += message.length;
    this.#trim();
  }

  take(cursor: Cursor): TopicEntry | undefined {
    const dropped = Math.max(0, this.#first - cursor.next);
    const message = this.#queue[cursor.next + dropped - this.#first];
    if (message === undefined) return undefined;
    cursor.next += dropped + 1;
    return { message, dropped };
  }

  #trim(): void {
    while (this.#queue.length > 0) {
      let waiting = 0;
      for (const { next } of this.#cursors) if (next <= this.#first) waiting += 1;
      if (waiting > 0 && this.#queue.length <= LIMITS.queuedMessagesMax && this.#bytes <= LIMITS.queuedBytesMax) return;
      this.#dropped += waiting;
      this.#bytes -= this.#queue.shift()?.length ?? 0;
      this.#first += 1;
    }
  }
}
