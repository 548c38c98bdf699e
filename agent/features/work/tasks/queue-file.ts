/** Persists the queue as a journal, which is compacted when most of it is obsolete. The file is created when the first task has to wait. */
import { existsSync } from 'node:fs';
import * as z from 'zod';
import type { Loop } from '#agent/platform/health/health.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { decodeMessage, encodeMessage } from '#agent/platform/peers/messages.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Log } from '#core/log/log.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { type JournalFile, openJournal } from '#core/node/journal-file.ts';
import { unlessRefused } from '#mesh/driver/disk/reserve.ts';
import { type Entry, PRIORITIES } from '#mesh/queue/job.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import { orderFields } from './public/order.ts';
import type { PlacementConstraints } from './placement.ts';
import type { TaskStorage } from './storage.ts';
import type { TaskOrder } from './public/task.ts';

/** The operator who submitted a task, and the commit index at that time. */
export type Submitter = NonNullable<z.infer<typeof keptTask>['operator']>;

/** Everything needed to submit a task again. */
export interface Asked {
  readonly order: TaskOrder;
  readonly wish: PlacementConstraints;
  readonly operator?: Submitter | undefined;
}

export interface KeptTask extends Asked {
  readonly entry: Entry;
}

const RETRY_MS = 10_000;
const count = z.int().min(0);
const id = z.string().regex(/^[0-9a-f]{16}$/);
const keptTask = z.strictObject({
  entry: z.strictObject({
    job: z.strictObject({
      id,
      owner: z.string(),
      priority: z.enum(PRIORITIES),
      wish: z.string(),
      repeatable: z.boolean(),
      bytes: count,
    }),
    number: count,
    turn: count,
    attempt: count,
    phase: z.enum(['waiting', 'running', 'over']),
    node: z.string().nullable(),
    dismissals: z.array(z.strictObject({ node: z.string(), attempt: count, ends: z.boolean() })),
  }),
  order: z.strictObject({ id, attempt: count, ...orderFields }),
  wish: z.strictObject({
    needs: z.string(),
    prefers: z.string(),
    on: z.string().nullable(),
    holders: z.array(z.string()).readonly().optional(),
  }),
  operator: z.strictObject({ name: z.string(), key: z.string(), index: count }).optional(),
});
const record = z.strictObject({ kept: keptTask.optional(), dropped: id.optional() });

/** Returns the path of the queue file, which lies next to the results folder. */
export function queuePath(folder: string): string {
  return `${folder}.queue`;
}

export class QueueFile {
  readonly #path: string;
  readonly #file: StateFile;
  readonly #saving: Loop;
  #retry: NodeJS.Timeout | undefined;
  readonly #log: Log;
  readonly #kept = new Map<string, Uint8Array>();
  /** The encoded changes that are not yet written, by task ID. */
  readonly #news = new Map<string, Uint8Array>();
  #confirmation: Promise<void> | null = null;
  #journal: JournalFile | null = null;
  #keptBytes = 0;
  /**
   * True after a disk failure. The queue then continues in memory, and the file is rewritten once the disk works again.
   */
  #isBroken = false;

  constructor(path: string, { state, health }: TaskStorage, log: Log) {
    this.#file = state.file({ name: 'queue', path });
    this.#saving = health.loop('saving the task queue');
    this.#path = path;
    this.#log = log;
  }

  /** Loads the queue of the previous run. */
  read(): readonly KeptTask[] {
    if (!this.#file.open(existsSync).value) return [];
    const found = new Map<string, KeptTask>();
    this.#guard(() => {
      const { journal, records, state } = openJournal(this.#path, createNodeCrypto());
      this.#journal = journal;
      if (state === 'corrupt') this.#file.reportDamage('queued tasks may be missing');
      for (const bytes of records) {
        const { kept, dropped } = this.#understand(bytes);
        if (kept !== undefined) {
          found.set(kept.order.id, kept);
          this.#remember(kept.order.id, bytes);
        } else if (dropped !== undefined) {
          found.delete(dropped);
          this.#forget(dropped);
        }
      }
    });
    return [...found.values()];
  }

  /**
   * Records changes; they are durable once {@link confirmed} resolves. Removals are written with the next addition; if one is lost, the task's result shows
   * that it has ended.
   */
  write(kept: readonly KeptTask[], dropped: readonly string[]): void {
    for (const each of kept) {
      const bytes = encodeMessage({ kept: each });
      this.#remember(each.order.id, bytes);
      this.#news.set(each.order.id, bytes);
    }
    for (const each of dropped) {
      this.#forget(each);
      this.#news.set(each, encodeMessage({ dropped: each }));
    }
    if (kept.length > 0)
      this.#confirmation ??= new Promise((resolve) => setImmediate(resolve)).then(() => this.#flush());
  }

  /** Resolves when all changes so far are on disk. Changes from one event-loop turn share one sync, because SD cards are slow. */
  confirmed(): Promise<void> {
    return this.#confirmation ?? Promise.resolve();
  }

  #flush(): void {
    this.#confirmation = null;
    if (this.#news.size === 0 || this.#isBroken) return;
    this.#guard(() => {
      this.#journal ??= openJournal(this.#path, createNodeCrypto()).journal;
      this.#file.created();
      const news = [...this.#news.values()];
      this.#news.clear();
      if (this.#journal.bytes > 2 * this.#keptBytes + LIMITS.queueWasteBytesMax)
        return this.#journal.rewrite([...this.#kept.values()]);
      this.#journal.append(...news);
      this.#journal.sync();
    });
  }

  #rewrite(): void {
    this.#retry = undefined;
    this.#guard(() => {
      this.#journal = openJournal(this.#path, createNodeCrypto()).journal;
      this.#journal.rewrite([...this.#kept.values()]);
      this.#news.clear();
      this.#file.created();
      this.#isBroken = false;
      this.#saving.succeeded();
    });
  }

  /** Whether the task would survive a restart. */
  has(each: string): boolean {
    return !this.#isBroken && this.#kept.has(each);
  }

  close(): void {
    if (this.#journal !== null || this.#kept.size > 0) this.#flush();
    this.#guard(() => {
      if (this.#journal === null || this.#isBroken) return;
      if (this.#kept.size === 0) this.#journal.rewrite([]);
      this.#journal.close();
    });
    clearTimeout(this.#retry);
  }

  /**
   * Decodes a record of the queue file. A record that cannot be decoded, as from another version, is logged and treated
   * as empty.
   */
  #understand(bytes: Uint8Array): z.infer<typeof record> {
    try {
      return decodeMessage(record, bytes);
    } catch (error) {
      if (!isFault(error)) throw error;
      this.#log('warning', `dropped a queued task that cannot be decoded: ${error.message}`);
      return {};
    }
  }

  #remember(each: string, bytes: Uint8Array): void {
    this.#forget(each);
    this.#kept.set(each, bytes);
    this.#keptBytes += bytes.length;
  }

  #forget(each: string): void {
    this.#keptBytes -= this.#kept.get(each)?.length ?? 0;
    this.#kept.delete(each);
  }

  /** Deletes the stale file, because the next start would rerun tasks that have finished since. */
  #discard(): void {
    try {
      this.#file.remove();
    } catch (error) {
      if (!isFault(error)) throw error;
      this.#log('error', `delete ${this.#path} before the next start, or its tasks will run twice: ${error.message}`);
    }
  }

  #guard(action: () => void): void {
    try {
      action();
    } catch (error) {
      if (!isFault(error)) throw error;
      const journal = this.#journal;
      this.#journal = null;
      unlessRefused(() => journal?.close());
      this.#saving.failed(error);
      this.#retry ??= systemClock.after(RETRY_MS, () => this.#rewrite()).unref();
      if (this.#isBroken) return;
      this.#isBroken = true;
      this.#log('warning', `queued tasks are kept in memory only and will be lost on restart: ${error.message}`);
      this.#discard();
    }
  }
}
