/** Collects the effects of one step. A step without effects allocates nothing. */
import type { Address } from '#mesh/membership/address-policy.ts';
import type { ConnectionId, IncomingResponse, IncomingCall, Persist, Reply, SwarmEffects } from './step.ts';
import type { EventRecord } from './views.ts';

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

/** The shared empty list. */
const NONE: readonly never[] = [];

/** An empty set of effects. */
const nothing = (): Mutable<SwarmEffects> => ({
  persist: NONE,
  send: NONE,
  close: NONE,
  dial: NONE,
  pause: NONE,
  events: NONE,
  replies: NONE,
  calls: NONE,
  answers: NONE,
  neighbours: NONE,
  recheck: NONE,
  reincarnate: null,
  flushWanted: false,
});

/** Appends an item, allocating the list on first use. */
function and<Item>(list: readonly Item[], item: Item): readonly Item[] {
  if (list === NONE) return [item];
  (list as Item[]).push(item); // not NONE, so it was made here
  return list;
}

const QUIET: SwarmEffects = nothing();
const QUIET_FLUSH: SwarmEffects = { ...QUIET, flushWanted: true };

/** Whether a step has no effect besides a flush. Compares by identity, for speed. */
export function isQuiet(effects: SwarmEffects): boolean {
  return effects === QUIET || effects === QUIET_FLUSH;
}

/** Collects the effects of the current step. The swarm owns the collector, and empties it with {@link take}. */
export class EffectCollector {
  #effects: Mutable<SwarmEffects> | null = null;
  flushWanted = false;
  /** The replies to internal commands and to commands run for other members. These commands have negative ids. */
  served: Reply[] = [];

  send(connection: ConnectionId, bytes: Uint8Array): void {
    const now = this.#now();
    now.send = and(now.send, { connection, bytes });
  }

  close(connection: ConnectionId): void {
    const now = this.#now();
    now.close = and(now.close, { connection });
  }

  /** Closes the connection without a graceful shutdown. */
  abort(connection: ConnectionId): void {
    const now = this.#now();
    now.close = and(now.close, { connection, abort: true });
  }

  dial(connection: ConnectionId, address: Address): void {
    const now = this.#now();
    now.dial = and(now.dial, { connection, address });
  }

  pause(connection: ConnectionId, paused: boolean): void {
    const now = this.#now();
    now.pause = and(now.pause, { connection, paused });
  }

  call(call: IncomingCall): void {
    const now = this.#now();
    now.calls = and(now.calls, call);
  }

  answer(answer: IncomingResponse): void {
    const now = this.#now();
    now.answers = and(now.answers, answer);
  }

  neighbour(host: string): void {
    const now = this.#now();
    now.neighbours = and(now.neighbours, host);
  }

  recheck(key: string): void {
    const now = this.#now();
    now.recheck = and(now.recheck, key);
  }

  reincarnate(atLeast: number): void {
    this.#now().reincarnate = { atLeast, why: 'restore' };
  }

  persist(record: Persist): void {
    const now = this.#now();
    now.persist = and(now.persist, record);
  }

  event(event: EventRecord): void {
    const now = this.#now();
    now.events = and(now.events, event);
  }

  reply(reply: Reply): void {
    if (reply.id < 0) {
      this.served.push(reply);
      return;
    }
    const now = this.#now();
    now.replies = and(now.replies, reply);
  }

  /** Returns all collected effects and empties the collector. */
  take(): SwarmEffects {
    const effects = this.#effects;
    const flushWanted = this.flushWanted;
    this.#effects = null;
    this.flushWanted = false;
    if (effects === null) return flushWanted ? QUIET_FLUSH : QUIET;
    effects.flushWanted = flushWanted;
    return effects;
  }

  /** Returns the effects of this step, allocating them on first use. */
  #now(): Mutable<SwarmEffects> {
    this.#effects ??= nothing();
    return this.#effects;
  }
}
