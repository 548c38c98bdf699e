/** Delivers the changes of this node's copy of the store to watchers. */
import { Fault } from '#core/errors/fault.ts';
import { namespaceOf } from '#mesh/store/rules.ts';
import { StoreState } from '#mesh/store/state.ts';
import { type Change, STORE_ERRORS } from '#mesh/store/types.ts';

const EMPTY = new StoreState();

interface Subscription {
  readonly prefix: string;
  /** The first segment of the prefix. It rules out most subscriptions without a look at each changed key. */
  readonly namespace: string;
  readonly listener: () => void;
  /** Whether a call of the listener is scheduled. */
  isDue: boolean;
}

/**
 * Notifies watchers of changes to the store. It outlives the state object, which a snapshot or a new incarnation
 * replaces.
 */
export class ChangeFeed {
  #state = EMPTY;
  #revision = 0;
  /**
   * A counter that rises when the store's revision decreases, as after leaving a mesh. Watch positions from an earlier
   * epoch are invalid.
   */
  #epoch = 0;
  readonly #subscriptions = new Set<Subscription>();
  readonly #watchers = new Set<() => void>();

  get state(): StoreState {
    return this.#state;
  }

  /**
   * Takes the store's current state, which is null outside a mesh, and notifies the watchers if it has changed.
   * `hasOtherKeys` means that this node's keys have changed, and with them possibly every value that it reads.
   */
  observe(current: StoreState | null, hasOtherKeys = false): void {
    const state = current ?? EMPTY;
    if (!hasOtherKeys && state === this.#state && state.revision === this.#revision) return;
    const isRewound = state.revision < this.#revision;
    if (isRewound) this.#epoch += 1;
    const changes = hasOtherKeys || isRewound ? undefined : state.history.after(this.#revision, '');
    this.#state = state;
    this.#revision = state.revision;
    // Watchers and listeners may call back into the node, so they run after its step.
    for (const wake of this.#watchers) queueMicrotask(wake);
    this.#notify(changes);
  }

  onChange(prefix: string, listener: () => void): () => void {
    const subscription = { prefix, namespace: namespaceOf(prefix), listener, isDue: false };
    this.#subscriptions.add(subscription);
    return () => void this.#subscriptions.delete(subscription);
  }

  /** Schedules the listeners whose prefix has changed. `changes` is undefined if any key may have changed. */
  #notify(changes: readonly Change[] | undefined): void {
    const namespaces = new Set(['']);
    for (const { key } of changes ?? []) namespaces.add(namespaceOf(key));
    const isAffected = ({ namespace, prefix }: Subscription): boolean =>
      changes === undefined || (namespaces.has(namespace) && changes.some(({ key }) => key.startsWith(prefix)));
    for (const subscription of this.#subscriptions) {
      if (subscription.isDue || !isAffected(subscription)) continue;
      subscription.isDue = true;
      queueMicrotask(() => {
        subscription.isDue = false;
        if (this.#subscriptions.has(subscription)) subscription.listener();
      });
    }
  }

  async *watch(prefix: string, after: number, signal: AbortSignal): AsyncGenerator<Change> {
    const epoch = this.#epoch;
    let seen = after;
    let resume: (() => void) | undefined;
    const wake = (): void => {
      // A reader that is busy does not fall behind because of writes to other prefixes.
      if (seen < this.#state.revision && this.#state.history.isQuiet(seen, prefix)) seen = this.#state.revision;
      resume?.();
    };
    const woken = async (): Promise<void> =>
      new Promise((resolve) => {
        resume = resolve;
      });
    this.#watchers.add(wake);
    signal.addEventListener('abort', wake);
    try {
      while (!signal.aborted) {
        const { history, revision } = this.#state;
        if (epoch !== this.#epoch)
          throw new Fault(STORE_ERRORS.compacted, `this node's copy of the store was reloaded at revision ${revision}`);
        const changes = history.after(seen, prefix);
        if (changes === undefined)
          throw new Fault(
            STORE_ERRORS.compacted,
            `the watch is at revision ${seen}, but this node only has the changes after revision ${history.floor}`,
          );
        seen = Math.max(seen, revision);
        if (changes.length === 0) await woken();
        for (const [index, { key, revision: at, entry }] of changes.entries())
          if (!signal.aborted)
            yield { key, revision: at, entry, ...(changes[index + 1]?.revision === at && { hasMore: true }) };
      }
    } finally {
      this.#watchers.delete(wake);
      signal.removeEventListener('abort', wake);
    }
  }
}
