/** Reads what earlier releases stored on this node: the database, their permits and their journal of schedules. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import { decodeMessage } from '#agent/platform/peers/messages.ts';
import { isFault } from '#core/errors/fault.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { openJournal } from '#core/node/journal-file.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import { defaultsOf } from './public/check.ts';
import type { Workflow } from './public/definition.ts';
import { type LocalSchedule, scheduleRecord, statusRecord } from './public/records.ts';

export const MIGRATIONS = [
  `CREATE TABLE attempts (id TEXT PRIMARY KEY, run TEXT NOT NULL, handle TEXT, outcome TEXT NOT NULL);
   CREATE TABLE authorizations (version TEXT PRIMARY KEY, definition TEXT NOT NULL);
   CREATE TABLE local_store (key TEXT PRIMARY KEY, value TEXT NOT NULL)`,
  'CREATE TABLE permits (id TEXT PRIMARY KEY, permit TEXT NOT NULL)',
];

/** Returns the permit of a workflow's triggers from the table `authorizations`, which recorded no author or inputs. */
export function earlierPermit(
  database: DatabaseSync,
  version: string,
): { readonly workflow: Workflow; readonly inputs: ReturnType<typeof defaultsOf> } | undefined {
  const row = database.prepare('SELECT definition FROM authorizations WHERE version = ?').get(version);
  const workflow = row && (JSON.parse(String(row['definition'])) as Workflow);
  return workflow && { workflow, inputs: defaultsOf(workflow) };
}

const journalEntry = z.strictObject({
  ...scheduleRecord.shape,
  /** Absent in release 0.1, whose schedules follow the machine's time zone. */
  zone: z.string().optional(),
  addedAt: z.number(),
  served: z.number(),
  /** The action that was still under way when release 0.1 stopped; null if there was none. */
  ordering: z.strictObject({ at: z.number(), request: z.string().nullable() }).nullable(),
  last: statusRecord.shape.last,
  told: statusRecord.shape.told,
});
type JournalEntry = z.output<typeof journalEntry>;
const journalRecord = z.strictObject({ kept: journalEntry.optional(), removed: z.string().optional() });

interface ScheduleStore {
  list(): readonly LocalSchedule[];
  put(schedule: LocalSchedule): Promise<void>;
  remove(id: string): Promise<void>;
}

/**
 * Brings the journal `schedules` into the database, and deletes it. Release 0.1 had only the journal. Releases up to
 * 0.6 kept it beside the database, and write it again after a rollback. Safe to repeat after a power cut.
 */
export async function importScheduleJournal(platform: Platform, store: ScheduleStore): Promise<void> {
  const file = platform.state.file({
    name: 'schedules',
    path: join(platform.stateDirectory, 'schedules'),
    isCache: true,
  });
  if (!existsSync(file.path)) return;
  const { entries, damage, isComplete } = readJournal(file.path);
  const known = new Map(store.list().map(({ id, served }) => [id, served]));
  for (const entry of entries.values()) {
    const isNewer = entry.served > (known.get(entry.id) ?? -Infinity) || entry.ordering !== null;
    if (isNewer) await store.put(scheduleOf(entry));
  }
  if (isComplete && damage.length === 0) for (const id of known.keys()) if (!entries.has(id)) await store.remove(id);
  const text = `${damage.join('; ')}. ${String(entries.size)} are left; add the ones that \`robonet schedule\` lacks again`;
  if (damage.length > 0) platform.node.record({ code: 'SCHEDULES_DAMAGED', severity: 'warning', text });
  file.remove();
}

interface Journal {
  readonly entries: ReadonlyMap<string, JournalEntry>;
  /** The reasons why entries may be missing. */
  readonly damage: readonly string[];
  /** False if the file is cut short. A schedule that it lacks may then still exist. */
  readonly isComplete: boolean;
}

function readJournal(path: string): Journal {
  const { journal, records, state, movedTo } = openJournal(path, createNodeCrypto(), undefined, true);
  journal.close();
  const entries = new Map<string, JournalEntry>();
  const damage = state === 'corrupt' ? [`${path} was damaged and is kept as ${movedTo ?? 'it was'}`] : [];
  for (const bytes of records)
    try {
      const { kept, removed } = decodeMessage(journalRecord, bytes);
      if (kept !== undefined) entries.set(kept.id, kept);
      else if (removed !== undefined) entries.delete(removed);
    } catch (error) {
      if (!isFault(error)) throw error;
      damage.push(`a schedule cannot be read: ${error.message}`);
    }
  return { entries, damage, isComplete: state === 'clean' };
}

/** Records an action that was under way during the upgrade as failed, so that it is reported and never repeated. */
function scheduleOf({ ordering, zone = systemTimeZone(), ...entry }: JournalEntry): LocalSchedule {
  if (ordering === null) return { ...entry, zone };
  const { at, request } = ordering;
  const text = `the agent was upgraded during ${request === null ? 'this run' : `request ${request.slice(0, 8)}`}; \`robonet audit\` shows what was done`;
  return { ...entry, zone, last: { state: 'failed', text, nodes: [], at, tookMs: 0 } };
}
