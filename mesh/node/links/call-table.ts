/**
 * Outgoing and incoming calls in progress. Delivery is at most once: a call whose link is lost fails, and is not retried here. Deadlines are swept
 * periodically, so calls need no timers.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import { SWARM_LIMITS as LIMITS } from '#mesh/node/state/limits.ts';
import { SlotTable } from '#mesh/node/state/slot-table.ts';

interface Outgoing {
  readonly request: number;
  readonly peer: string;
  readonly sentAt: Millis;
  readonly deadline: Millis;
}

/** The number of one peer's incoming calls that are being served. */
export interface Caller {
  served: number;
}

/** An incoming call that a handler works on. */
export interface Serving {
  /** The id of the connection on which the call arrived, or null for this node's own rollout step. */
  readonly connection: number | null;
  readonly peer: string;
  readonly caller: Caller;
  readonly wireId: number;
  /** The idempotency key as text, or null if the caller gave none. */
  readonly key: string | null;
}

export class CallTable {
  readonly #outgoing = new SlotTable<Outgoing>();
  readonly #serving = new SlotTable<Serving>();
  #sweepAt: Millis = NEVER;

  /** Whether no call is under way with this peer, in either direction. */
  isIdle(peer: string): boolean {
    for (const call of this.#outgoing.values()) if (call.peer === peer) return false;
    for (const serving of this.#serving.values()) if (serving.peer === peer) return false;
    return true;
  }

  /** Registers an outgoing call and returns its wire id. */
  open(request: number, peer: string, now: Millis, timeoutMs: Millis): number {
    const wireId = this.#outgoing.add({ request, peer, sentAt: now, deadline: now + timeoutMs });
    if (this.#sweepAt === NEVER) this.#sweepAt = now + LIMITS.callSweepMs;
    return wireId;
  }

  /** Completes a call. Returns its request id, or undefined if it is no longer pending. */
  settle(wireId: number, peer: string): number | undefined {
    const call = this.#outgoing.get(wireId);
    if (call === undefined || call.peer !== peer) return undefined;
    this.#outgoing.take(wireId);
    return call.request;
  }

  /** Removes and returns the outgoing calls whose deadline has passed, with the wire ids needed to send a CANCEL. */
  sweep(now: Millis): readonly {
    readonly request: number;
    readonly peer: string;
    readonly wireId: number;
    readonly waitedMs: Millis;
  }[] {
    if (now < this.#sweepAt) return [];
    const expired: { request: number; peer: string; wireId: number; waitedMs: Millis }[] = [];
    for (const [wireId, call] of this.#outgoing.entries()) {
      if (call.deadline > now) continue;
      this.#outgoing.take(wireId);
      expired.push({ request: call.request, peer: call.peer, wireId, waitedMs: now - call.sentAt });
    }
    this.#sweepAt = this.#outgoing.size === 0 ? NEVER : now + LIMITS.callSweepMs;
    return expired;
  }

  /** Drops all calls to and from a peer whose link is lost. Returns the ids of the outgoing requests. */
  drop(peer: string): readonly number[] {
    const lost: number[] = [];
    for (const [wireId, call] of this.#outgoing.entries()) {
      if (call.peer !== peer) continue;
      this.#outgoing.take(wireId);
      lost.push(call.request);
    }
    for (const [id, serving] of this.#serving.entries()) if (serving.peer === peer) this.served(id);
    return lost;
  }

  /** Registers an incoming call and returns its id. Returns undefined if the peer has too many calls open. */
  serve(serving: Serving): number | undefined {
    // A caller never holds more slots than are still free, so a few busy members cannot lock out the other members.
    if (serving.caller.served >= Math.min(LIMITS.servingPerPeerMax, LIMITS.servingMax - this.#serving.size))
      return undefined;
    serving.caller.served += 1;
    return this.#serving.add(serving);
  }

  /** Removes an incoming call that has finished or was cancelled, and returns it. */
  served(id: number): Serving | undefined {
    const serving = this.#serving.take(id);
    if (serving !== undefined) serving.caller.served -= 1;
    return serving;
  }

  cancel(peer: string, wireId: number): void {
    for (const [id, serving] of this.#serving.entries()) {
      if (serving.peer === peer && serving.wireId === wireId) this.served(id);
    }
  }

  /** When {@link sweep} is next needed. */
  wakeAt(): Millis {
    return this.#sweepAt;
  }
}
