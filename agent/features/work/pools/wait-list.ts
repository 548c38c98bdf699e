/** A leased key in a list that is ordered by arrival. Semaphores and barriers are built on it, and need no coordinator. */
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Lease } from '#mesh/driver/store/store.ts';
import type { Entry } from '#mesh/store/types.ts';
import { errors } from './errors.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';

export class WaitList<Value> {
  readonly lease: Lease;
  readonly #store: FeatureStore<Value>;
  readonly #name: string;

  private constructor(store: FeatureStore<Value>, name: string, lease: Lease) {
    this.#store = store;
    this.#name = name;
    this.lease = lease;
  }

  /** Adds an entry with a new lease to the list `name`. Release the lease to leave the list. */
  static async join<Value>(store: FeatureStore<Value>, name: string, value: Value): Promise<WaitList<Value>> {
    const lease = await store.lease(LIMITS.slotLeaseMs);
    try {
      await store.put(`${name}/${String(lease.id)}`, value, { lease: lease.id });
    } catch (error) {
      void lease.release();
      throw error;
    }
    return new WaitList(store, name, lease);
  }

  /**
   * Returns this entry and all entries in order of arrival, from the local copy of the store, which has every entry
   * that arrived before this one. Throws once the lease is lost.
   */
  read(): { readonly own: Entry<Value>; readonly all: readonly Entry<Value>[] } {
    const all = byArrival(this.#store.local.list(`${this.#name}/`).entries);
    const own = all.find(({ lease }) => lease === this.lease.id);
    if (own === undefined || this.lease.signal.aborted)
      throw new Fault(
        errors.poolWaitFailed,
        `the lease on ${this.#name} was lost, because this node could not reach a majority of the voters`,
      );
    return { own, all };
  }

  /** Resolves when the list changes, the lease is lost, `signal` aborts, or a heartbeat is due. */
  changed(signal: AbortSignal): Promise<void> {
    const signals = [signal, this.lease.signal];
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        unsubscribe();
        for (const each of signals) each.removeEventListener('abort', wake);
        resolve();
      };
      const timer = systemClock.after(LIMITS.heartbeatMs, wake);
      const unsubscribe = this.#store.onChange(`${this.#name}/`, wake);
      for (const each of signals) each.addEventListener('abort', wake);
      if (signals.some(({ aborted }) => aborted)) wake();
    });
  }
}

export function byArrival<Value>(entries: readonly Entry<Value>[]): readonly Entry<Value>[] {
  return entries.toSorted((a, b) => a.created - b.created);
}
