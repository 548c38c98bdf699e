/** Writes the step records of one run to the store. Records that are saved at the same time share a transaction. */
import { setImmediate } from 'node:timers/promises';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Check } from '#mesh/store/types.ts';
import type { StepRecord } from './public/records.ts';
import type { Change, Repository } from './repository.ts';

/** One period during which this node is the coordinator. */
export interface Term {
  readonly repository: Repository;
  readonly signal: AbortSignal;
  /** The checks that make a transaction fail once the term has ended. */
  readonly fence: readonly Check[];
  /** Called with the reason when a write fails, and with null when one succeeds. */
  readonly onStalled: (reason: string | null) => void;
}

const RETRY_MS = 500;
const LATER_MS = 250;
const TRANSACTION_BYTES = 56 * 1_024;
const TRANSACTION_WRITES = 256;

/** Repeats an idempotent transaction through outages and a full store, until the term ends. */
export async function commitInTerm(
  { repository, signal, fence, onStalled }: Term,
  writes: () => readonly Change[],
): Promise<void> {
  for (;;) {
    signal.throwIfAborted();
    try {
      if (await repository.commit(writes(), fence)) return onStalled(null);
    } catch (error) {
      if (!isFault(error)) throw error;
      onStalled(error.message);
    }
    await systemClock.sleep(RETRY_MS, { signal });
  }
}

export class Journal {
  readonly #term: Term;
  readonly #run: string;
  readonly #unsaved = new Map<string, StepRecord | null>();
  #last: Promise<void> = Promise.resolve();
  #isScheduled = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(term: Term, run: string) {
    this.#term = term;
    this.#run = run;
  }

  save(key: string, record: StepRecord): Promise<void> {
    this.#unsaved.set(key, record);
    return this.#schedule();
  }

  /**
   * Saves a record with the next save, or after `LATER_MS`. A quick step ends before then, and so costs one write
   * instead of two.
   */
  saveLater(key: string, record: StepRecord): void {
    this.#unsaved.set(key, record);
    // The error is ignored here, because the next save reports it.
    this.#timer ??= systemClock.after(LATER_MS, () => void this.#schedule().catch(() => undefined)).unref();
  }

  forget(key: string): void {
    this.#unsaved.set(key, null);
  }

  #schedule(): Promise<void> {
    if (!this.#isScheduled) this.#last = this.#last.then(() => this.#flush());
    this.#isScheduled = true;
    return this.#last;
  }

  async #flush(): Promise<void> {
    await setImmediate();
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#isScheduled = false;
    const batches: Change[][] = [];
    let bytes = Infinity;
    for (const [key, record] of this.#unsaved) {
      if (bytes > TRANSACTION_BYTES || batches.at(-1)?.length === TRANSACTION_WRITES) {
        batches.push([]);
        bytes = 0;
      }
      const { steps } = this.#term.repository;
      batches
        .at(-1)
        ?.push(record === null ? steps.delete(`${this.#run}/${key}`) : steps.put(`${this.#run}/${key}`, record));
      bytes += Buffer.byteLength(JSON.stringify(record)) + 2 * key.length + 64;
    }
    this.#unsaved.clear();
    for (const batch of batches) await commitInTerm(this.#term, () => batch);
  }
}
