/** The journal of schedules that release 0.1 wrote. It is kept current for schedules that are not yet in the replicated store, so that a rollback finds them. */
import { existsSync } from 'node:fs';
import * as z from 'zod';
import { SCHEDULE_LIMITS as LIMITS } from './public/plans/limits.ts';
import { decodeMessage, encodeMessage } from '#agent/platform/peers/messages.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { isFault } from '#core/errors/fault.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { type JournalFile, openJournal } from '#core/node/journal-file.ts';
import { scheduleRecord, statusRecord } from './public/records.ts';

const fileEntry = z.strictObject({
  ...scheduleRecord.shape,
  /** The schedule's time zone. Absent in release 0.1, whose schedules follow the machine's zone. */
  zone: z.string().optional(),
  addedAt: z.number(),
  /** The time up to which all scheduled times have been handled. */
  served: z.number(),
  /** The action that was still under way when release 0.1 stopped; null if there was none. */
  ordering: z.strictObject({ at: z.number(), request: z.string().nullable() }).nullable(),
  last: statusRecord.shape.last,
  told: statusRecord.shape.told,
});
const record = z.strictObject({ kept: fileEntry.optional(), removed: z.string().optional() });

export type FileEntry = z.output<typeof fileEntry>;

/** The schedule journal on disk, with its entries in memory. The methods throw if the disk fails. */
export class ScheduleFile {
  readonly entries = new Map<string, FileEntry>();
  /** The damage found while reading the file, each a reason why entries may be missing. */
  readonly damage: string[] = [];
  /** False if the file is missing or cut short. A schedule that it lacks may then still exist. */
  readonly isComplete: boolean = false;
  readonly #file: StateFile;
  #journal: JournalFile | null = null;

  constructor(file: StateFile) {
    const { path } = file;
    this.#file = file;
    if (!existsSync(path)) return;
    const { journal, records, state, movedTo } = openJournal(path, createNodeCrypto(), undefined, true);
    this.#journal = journal;
    this.isComplete = state === 'clean';
    file.created();
    if (state === 'corrupt') this.damage.push(`${path} was damaged and is kept as ${movedTo ?? 'it was'}`);
    for (const bytes of records)
      try {
        const { kept, removed } = decodeMessage(record, bytes);
        if (kept !== undefined) this.entries.set(kept.id, kept);
        else if (removed !== undefined) this.entries.delete(removed);
      } catch (error) {
        if (!isFault(error)) throw error;
        this.damage.push(`a schedule cannot be read: ${error.message}`);
      }
  }

  /** Adds or replaces an entry. The change is durable when the method returns. */
  put(entry: FileEntry): void {
    this.entries.set(entry.id, entry);
    this.#append({ kept: entry });
  }

  remove(id: string): void {
    this.entries.delete(id);
    this.#append({ removed: id });
  }

  close(): void {
    this.#journal?.close();
  }

  #append(change: z.output<typeof record>): void {
    this.#journal ??= openJournal(this.#file.path, createNodeCrypto()).journal;
    this.#file.created();
    const all = [...this.entries.values()].map((kept) => encodeMessage({ kept }));
    const bytes = all.reduce((sum, { length }) => sum + length, 0);
    if (all.length === 0 || this.#journal.bytes > 2 * bytes + LIMITS.wasteBytesMax) return this.#journal.rewrite(all);
    this.#journal.append(encodeMessage(change));
    this.#journal.sync();
  }
}
