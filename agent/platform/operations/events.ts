/** The events of one operation on this node, for those who follow it. */
import { randomUUID } from 'node:crypto';
import type { OperationEvent } from '../contract/operation.ts';
import { OPERATION_LIMITS as LIMITS } from './limits.ts';

/** A position in an operation's event log: the last event that a client has received. */
export interface Cursor {
  readonly log: string;
  readonly after: number;
}

export class EventLog {
  /** Identifies this event log. A restart or a failover begins a new log with another id. */
  readonly #id = randomUUID();
  readonly #events: { readonly number: number; readonly event: OperationEvent }[] = [];
  #count = 0;

  add(event: OperationEvent): void {
    if (event.kind === 'progress' && this.#events.at(-1)?.event.kind === 'progress') this.#events.pop();
    this.#count += 1;
    this.#events.push({ number: this.#count, event });
    if (this.#events.length > LIMITS.eventsMax) this.#events.shift();
  }

  /** Returns the events after the cursor: as many as fit one response, and at least one if there is any. */
  after(cursor: Cursor | null): { readonly events: OperationEvent[]; readonly cursor: Cursor } {
    let after = cursor?.log === this.#id ? cursor.after : 0;
    const events: OperationEvent[] = [];
    let characters = 0;
    for (const { number, event } of this.#events) {
      if (number <= after) continue;
      characters += JSON.stringify(event).length;
      if (events.length > 0 && characters > LIMITS.eventCharactersMax) break;
      events.push(event);
      after = number;
    }
    return { events, cursor: { log: this.#id, after } };
  }
}
