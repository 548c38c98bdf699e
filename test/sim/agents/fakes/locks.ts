/** The locks with which programs postpone changes. A container's lock ends with the container, and every lock with the boot. */
import type { Hold } from '#agent/features/cluster/holds/hold.ts';
import type { Locks } from '#agent/features/cluster/holds/port.ts';

export class FakeLocks {
  /** Each with the test of whether its process still runs. */
  readonly #holds = new Map<Hold, () => boolean>();
  #count = 0;

  /** Returns the function that releases the lock. `app` is null for a program of the host. */
  take(app: string | null, holder: string, isAlive: () => boolean): () => void {
    this.#count += 1;
    const hold = { id: String(this.#count), app, holder };
    this.#holds.set(hold, isAlive);
    return () => void this.#holds.delete(hold);
  }

  connect(): Locks {
    const present = (): Hold[] => [...this.#holds].flatMap(([hold, isAlive]) => (isAlive() ? hold : []));
    return {
      ofContainers: () => present().filter(({ app }) => app !== null),
      restoreLinks: async () => undefined,
      ofHost: async () => present().filter(({ app }) => app === null),
    };
  }
}
