/** Schedules on the disk, so that restarts and power cuts lose none: a journal of what has changed, written anew when most of it counts no more. There is none before something is kept. */
import { existsSync } from 'node:fs';
import * as z from 'zod';
import { decodeMessage, encodeMessage } from '#agent/platform/peers/messages.ts';
import { scheduledGraph } from '#agent/features/plans/graph-schema.ts';
import { isFault } from '#core/errors/fault.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { type JournalFile, openJournal } from '#core/node/journal-file.ts';
import { SCHEDULE_LIMITS as LIMITS } from '#agent/features/plans/limits.ts';
import type { Kept } from './schedule.ts';

const wall = z.number();
const told = z.string().max(LIMITS.textCharactersMax);
const end = { state: z.enum(['well', 'told', 'failed']), text: told, nodes: z.array(z.string()) };
const id = z.string().regex(/^[0-9a-f]{16}$/);
const kept = z.strictObject({
  id,
  sentence: z.string().max(LIMITS.sentenceCharactersMax),
  steps: scheduledGraph,
  meant: z.strictObject({ mesh: z.string().nullable(), nodes: z.array(z.strictObject({ name: z.string(), aid: z.string() })) }),
  zone: z.string().optional(),
  addedAt: wall,
  served: wall,
  ordering: z.strictObject({ at: wall, request: z.string().nullable() }).nullable(),
  last: z.strictObject({ ...end, at: wall, tookMs: wall }).nullable(),
  told: z.strictObject({ since: wall, text: told }).nullable(),
});
const record = z.strictObject({ kept: kept.optional(), removed: id.optional() });

/** What was found at the start. */
export interface Found {
  readonly schedules: readonly Kept[];
  /** Why some may be missing; null where none is. */
  readonly damage: string | null;
}

/** Throws the fault of a disk that does not keep it. */
export class ScheduleFile {
  readonly #path: string;
  readonly #kept = new Map<string, Uint8Array>();
  #journal: JournalFile | null = null;

  constructor(path: string) {
    this.#path = path;
  }

  read(): Found {
    if (!existsSync(this.#path)) return { schedules: [], damage: null };
    const { journal, records, state, movedTo } = openJournal(this.#path, createNodeCrypto(), undefined, true);
    this.#journal = journal;
    const found = new Map<string, Kept>();
    const damage = state === 'corrupt' ? [`${this.#path} was damaged and is kept as ${movedTo ?? 'it was'}`] : [];
    for (const bytes of records)
      try {
        const { kept: one, removed } = decodeMessage(record, bytes);
        if (one !== undefined) {
          found.set(one.id, one);
          this.#kept.set(one.id, bytes);
        } else if (removed !== undefined) {
          found.delete(removed);
          this.#kept.delete(removed);
        }
      } catch (error) {
        if (!isFault(error)) throw error;
        // What another version wrote may say nothing to this one, and is never run by half.
        damage.push(`a schedule is not understood: ${error.message}`);
      }
    return { schedules: [...found.values()], damage: damage.length === 0 ? null : damage.join('; ') };
  }

  /** On the disk when this returns. */
  keep(one: Kept): void {
    const bytes = encodeMessage({ kept: one });
    this.#kept.set(one.id, bytes);
    this.#write(bytes);
  }

  remove(gone: string): void {
    this.#kept.delete(gone);
    this.#write(encodeMessage({ removed: gone }));
  }

  close(): void {
    // The next agent has nothing to load then.
    if (this.#kept.size === 0) this.#journal?.rewrite([]);
    this.#journal?.close();
  }

  #write(news: Uint8Array): void {
    this.#journal ??= openJournal(this.#path, createNodeCrypto()).journal;
    const counts = [...this.#kept.values()].reduce((sum, bytes) => sum + bytes.length, 0);
    if (this.#journal.bytes > 2 * counts + LIMITS.wasteBytesMax) return this.#journal.rewrite([...this.#kept.values()]);
    this.#journal.append(news);
    this.#journal.sync();
  }
}
