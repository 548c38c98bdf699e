/** Locks that an operation holds for only some of its steps. Another operation waits for one, instead of being refused. */
import * as z from 'zod';
import type { FeatureStore } from '../store/store.ts';

export class StepLocks {
  /** The id of the operation that holds each lock. An entry counts only while that operation runs. */
  readonly #holders: FeatureStore<string>;
  readonly #isRunning: (id: string) => boolean;

  constructor(store: FeatureStore, isRunning: (id: string) => boolean) {
    this.#holders = store.at('trusted/step-locks/', z.string());
    this.#isRunning = isRunning;
  }

  /** Takes the lock unless another running operation has it. Returns the id of the holder. */
  async acquire(lock: string, id: string): Promise<string> {
    for (;;) {
      const entry = await this.#holders.get(lock);
      if (entry !== undefined && (entry.value === id || this.#isRunning(entry.value))) return entry.value;
      const { succeeded } = await this.#holders.put(lock, id, { ifRevision: entry?.revision ?? 0 });
      if (succeeded) return id;
    }
  }

  /** Releases the lock, if the operation with this id holds it. */
  async release(lock: string, id: string): Promise<void> {
    const entry = this.#holders.local.get(lock);
    if (entry?.value !== id) return;
    await this.#holders.transact({
      checks: [{ kind: 'revision', key: lock, equals: entry.revision }],
      writes: [{ kind: 'delete', key: lock }],
    });
  }
}
