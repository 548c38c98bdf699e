/** The samples of this node and the copies that it holds for peers. They wait in memory and are written in batches, to spare SD cards. */
import { MIGRATIONS } from './migrations.ts';
import type { DatabaseSync } from 'node:sqlite';
import type { Platform } from '#agent/platform/feature.ts';
import { HistoryDatabase } from '#agent/platform/state/history-database.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Reading } from './public/catalog.ts';
import { METRICS_LIMITS as LIMITS } from './limits.ts';
import { packRows, unpackRows } from './rows.ts';

const RETENTION = [
  [LIMITS.sampleMs, LIMITS.samplesKeptMs],
  [LIMITS.rollupMs, LIMITS.rollupsKeptMs],
] as const;
const OF_NODE = 'step = ? AND node = (SELECT id FROM nodes WHERE aid = ?)';

export interface Series {
  readonly node: string;
  readonly stepMs: number;
}

interface Row extends Series {
  readonly reading: Reading;
}

type HistoryPlatform = Pick<Platform, 'state' | 'log'> & Partial<Pick<Platform, 'signal'>>;

export class HistoryStore {
  /** Why the history could not be written or read; null once a write has succeeded. */
  failure: string | null = null;
  readonly #platform: HistoryPlatform;
  readonly #database: HistoryDatabase;
  #pending: Row[] = [];
  #retry: NodeJS.Timeout | undefined;

  constructor(platform: HistoryPlatform, bytesMax: number = LIMITS.databaseBytesMax) {
    this.#platform = platform;
    this.#database = new HistoryDatabase(platform.state, { migrations: MIGRATIONS, bytesMax, dropOldest });
  }

  async add(series: Series, readings: readonly Reading[]): Promise<void> {
    this.#pending = this.#pending
      .concat(readings.map((reading) => ({ ...series, reading })))
      .slice(-LIMITS.pendingRowsMax);
    if (this.#pending.length > LIMITS.pendingRowsMax / 4 && this.failure === null) await this.flush();
  }

  /** The oldest samples in (after, until], as many as fit one message. */
  async read(series: Series, after: number, until: number): Promise<readonly Reading[]> {
    const stored = await this.#select(series, 'at > ? AND at <= ? ORDER BY at LIMIT ?', [
      after,
      until,
      LIMITS.rowsPerMessage,
    ]);
    const all = [...stored, ...this.#pendingOf(series).filter(({ at }) => at > after && at <= until)];
    return [...new Map(all.map((reading) => [reading.at, reading])).values()]
      .sort((a, b) => a.at - b.at)
      .slice(0, LIMITS.rowsPerMessage);
  }

  /** The time of the newest sample up to `until`; 0 without one. */
  async newest(series: Series, until: number): Promise<number> {
    const stored = await this.#select(series, 'at <= ? ORDER BY at DESC LIMIT 1', [until]);
    return Math.max(0, ...[...stored, ...this.#pendingOf(series)].map(({ at }) => at).filter((at) => at <= until));
  }

  /**
   * Writes the pending samples to the database, and retries later on a failure. It never throws, because the agent must
   * survive a full or broken disk.
   */
  async flush(): Promise<void> {
    if (this.#pending.length === 0) return;
    const batch = new Set(this.#pending);
    try {
      await this.#database.write((database) => this.#write(database, batch));
      this.#pending = this.#pending.filter((row) => !batch.has(row));
      this.failure = null;
    } catch (error) {
      if (this.failure === null)
        this.#platform.log('warning', `the metrics history cannot be written: ${messageOf(error)}`);
      this.failure = messageOf(error);
      clearTimeout(this.#retry);
      if (this.#platform.signal?.aborted !== true)
        this.#retry = systemClock.after(LIMITS.sampleMs, () => void this.flush()).unref();
    }
  }

  #write(database: DatabaseSync, batch: ReadonlySet<Row>): void {
    // The limit spreads a backlog over several writes.
    const expire = database.prepare(
      'DELETE FROM samples WHERE (step, at, node) IN (SELECT step, at, node FROM samples WHERE step = ? AND at < ? LIMIT ?)',
    );
    for (const [stepMs, keptMs] of RETENTION)
      expire.run(stepMs, this.#platform.state.retention.cutoff(keptMs), Math.ceil((20 * LIMITS.flushMs) / stepMs));
    const addNode = database.prepare('INSERT OR IGNORE INTO nodes (aid) VALUES (?)');
    const insert = database.prepare(
      'INSERT OR REPLACE INTO samples VALUES (?, ?, (SELECT id FROM nodes WHERE aid = ?), ?)',
    );
    for (const { node, stepMs, reading } of batch) {
      addNode.run(node);
      insert.run(stepMs, reading.at, node, packRows([reading]));
    }
  }

  #pendingOf(series: Series): readonly Reading[] {
    return this.#pending
      .filter(({ node, stepMs }) => node === series.node && stepMs === series.stepMs)
      .map(({ reading }) => reading);
  }

  async #select(
    { node, stepMs }: Series,
    condition: string,
    parameters: readonly number[],
  ): Promise<readonly Reading[]> {
    try {
      const rows =
        (await this.#database.existing())
          ?.prepare(`SELECT data FROM samples WHERE ${OF_NODE} AND ${condition}`)
          .all(stepMs, node, ...parameters) ?? [];
      return rows.flatMap(({ data }) => (data instanceof Uint8Array ? unpackRows(data) : []));
    } catch (error) {
      // Damage is reported by the platform, and the file is replaced.
      if (!isFault(error) || error.retry !== 'now') this.failure = messageOf(error);
      return [];
    }
  }
}

function dropOldest(database: DatabaseSync): void {
  const drop = database.prepare(
    'DELETE FROM samples WHERE step = :step AND at <= (SELECT at FROM samples WHERE step = :step ORDER BY at LIMIT 1 OFFSET (SELECT count(*) / 10 FROM samples WHERE step = :step))',
  );
  for (const [step] of RETENTION) drop.run({ step });
}
