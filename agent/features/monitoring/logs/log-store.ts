/** Stores this node's log lines and the copies that it holds for peers, all with times on this node's clock. */
import { MIGRATIONS } from './migrations.ts';
import type { DatabaseSync } from 'node:sqlite';
import { setImmediate } from 'node:timers/promises';
import type { Platform } from '#agent/platform/feature.ts';
import type { Loop } from '#agent/platform/health/health.ts';
import { HistoryDatabase } from '#agent/platform/state/history-database.ts';
import type { Line } from './public/line.ts';
import type { Scan } from './contract.ts';
import { LOG_LIMITS as LIMITS } from './public/limits.ts';
import { matches } from './lines.ts';

const PAGE_ROWS = 500;

export class LogStore {
  readonly #platform: Platform;
  readonly #database: HistoryDatabase;
  readonly #writing: Loop;
  #pending: Line[] = [];
  #timer: NodeJS.Timeout | undefined;
  #flushing: Promise<void> | undefined;
  #hasFailed = false;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#writing = platform.health.loop('writing the searchable log');
    this.#database = new HistoryDatabase(platform.state, {
      migrations: MIGRATIONS,
      bytesMax: LIMITS.databaseBytesMax,
      dropOldest,
    });
  }

  add(line: Line): void {
    if (this.#pending.push(line) > LIMITS.pendingMax) this.#pending.shift();
    if (this.#platform.signal.aborted) return;
    if (this.#pending.length >= LIMITS.pendingMax / 4 && !this.#hasFailed) void this.flush();
    else this.#schedule();
  }

  #schedule(): void {
    this.#timer ??= this.#platform.clock
      .after(this.#hasFailed ? LIMITS.flushMs / 6 : LIMITS.flushMs, () => void this.flush())
      .unref();
  }

  /**
   * Writes the pending lines to the database. It never throws, because the agent must survive a full or broken disk.
   */
  flush(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#flushing ??= this.#flush().finally(() => {
      this.#flushing = undefined;
    });
    return this.#flushing;
  }

  /**
   * Yields the matching lines in pages, newest first. Text is masked before it is matched, so a search cannot confirm a
   * secret.
   */
  async *scan(scan: Scan): AsyncGenerator<readonly Line[]> {
    const { from = 0, to = Number.MAX_SAFE_INTEGER, aids, eventsOnly } = scan;
    let left = scan.limit;
    for await (const page of this.#pages(from, to)) {
      const found = page
        .filter(({ at, aid }) => at >= from && at <= to && (aids.length === 0 || aids.includes(aid)))
        .filter(({ code, level }) => !eventsOnly || code !== null || level === 'warning' || level === 'error')
        .map((line) => ({ ...line, text: this.#platform.redactor.mask(line.text).slice(0, LIMITS.lineCharactersMax) }))
        .filter((line) => matches(line, scan))
        .slice(0, left);
      // An empty page shows the reader that the search goes on.
      yield found;
      left -= found.length;
      if (left === 0) return;
    }
  }

  async *#pages(from: number, to: number): AsyncGenerator<readonly Line[]> {
    const recent = this.#pending.toReversed();
    for (let start = 0; start < recent.length; start += PAGE_ROWS) yield recent.slice(start, start + PAGE_ROWS);
    const database = await this.#database.existing();
    if (database === undefined) return;
    const select = database.prepare('SELECT * FROM lines WHERE id < ? AND at BETWEEN ? AND ? ORDER BY id DESC LIMIT ?');
    for (let before = Number.MAX_SAFE_INTEGER; ; await setImmediate()) {
      const rows = select.all(before, from, to, PAGE_ROWS) as unknown as (Line & { id: number })[];
      yield rows.map(({ id: _id, ...line }) => line);
      if (rows.length < PAGE_ROWS) return;
      before = rows.at(-1)?.id ?? 0;
    }
  }

  async #flush(): Promise<void> {
    if (this.#pending.length === 0) return;
    let written = new Set<Line>();
    try {
      await this.#database.write((database) => {
        written = new Set(this.#pending);
        return write(database, written, this.#platform.state.retention.cutoff(LIMITS.keptMs));
      });
      this.#pending = this.#pending.filter((line) => !written.has(line));
      this.#hasFailed = false;
      this.#writing.succeeded();
    } catch (error) {
      this.#writing.failed(error);
      this.#hasFailed = true;
      if (!this.#platform.signal.aborted) this.#schedule();
    }
  }
}

/**
 * Deletes the oldest fifth of the lines of the node that uses the most space, so that one node's flood does not erase
 * the other nodes' lines.
 */
function dropOldest(database: DatabaseSync): void {
  database.exec(`
    WITH largest AS (SELECT aid, count(*) AS count FROM lines GROUP BY aid ORDER BY sum(length(text) + 100) DESC LIMIT 1)
    DELETE FROM lines WHERE id IN (SELECT id FROM lines WHERE aid = (SELECT aid FROM largest) ORDER BY id LIMIT (SELECT count / 5 + 1 FROM largest))`);
}

function write(database: DatabaseSync, lines: ReadonlySet<Line>, cutoff: number): void {
  database
    .prepare('DELETE FROM lines WHERE id < (SELECT min(id) + ? FROM lines) AND at < ?')
    .run(2 * lines.size, cutoff);
  const insert = database.prepare(
    'INSERT INTO lines VALUES (NULL, :at, :aid, :node, :run, :sequence, :level, :code, :text)',
  );
  for (const line of lines) insert.run(line);
}
