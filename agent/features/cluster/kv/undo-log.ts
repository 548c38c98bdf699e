/** The values that each member replaced or deleted, as this node saw it. It is private, so that member cannot erase it. */
import type { DatabaseSync } from 'node:sqlite';
import type { Api, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { revertReport, type RevertReport } from '#agent/platform/contract/revert.ts';
import { DAY } from '#core/time/time.ts';
import type { AppliedChange, Write } from '#mesh/store/types.ts';
import { type Requester, requestersAfter, transactAs } from './authorship.ts';
import { PREFIX } from './values.ts';

const KEPT_MS = 30 * DAY;
/** For each member. It exceeds the quota of all keys, so that one deletion of everything fits. */
const BYTES_MAX = 10 * 1_024 * 1_024;
const ROW_BYTES = 32;
/** One member's changes to a key for one requester within this time share a row. After a crash, the mesh's log supplies them again. */
const FLUSH_MS = 30_000;
const PRUNE_MS = 600_000;
const WRITES_AT_ONCE = 64;

const MIGRATIONS = [
  `CREATE TABLE changes (mesh TEXT NOT NULL, key TEXT NOT NULL, revision INTEGER NOT NULL, writer TEXT NOT NULL, at REAL NOT NULL,
     isDeletion INTEGER NOT NULL, isOthers INTEGER NOT NULL, bytes INTEGER NOT NULL, previous BLOB, UNIQUE (mesh, key, revision))`,
  'CREATE TABLE operators (mesh TEXT NOT NULL, revision INTEGER NOT NULL, operator TEXT NOT NULL, isVerified INTEGER NOT NULL, UNIQUE (mesh, revision))',
];

interface Row {
  readonly key: string;
  readonly revision: number;
  readonly writer: string;
  readonly at: number;
  readonly isDeletion: number;
  /** The operator who asked for it, according to the writer. */
  readonly operator: string | null;
  readonly isVerified: number | null;
  /** Null if the key was new. */
  readonly previous: Uint8Array | null;
}

const bytesOf = ({ key, previous }: Row): number => ROW_BYTES + key.length + (previous?.length ?? 0);

export class UndoLog {
  readonly #platform: Platform;
  readonly #database: DatabaseSync;
  readonly #unsubscribe: () => void;
  /** By key, oldest first. */
  readonly #pending = new Map<string, Row[]>();
  #mesh: string | undefined;
  #seen = 0;
  #needsPruning = true;

  static async open(platform: Platform): Promise<UndoLog> {
    return new UndoLog(platform, await platform.state.database({ migrations: MIGRATIONS, salvages: true }));
  }

  private constructor(platform: Platform, database: DatabaseSync) {
    const { store, health } = platform;
    this.#platform = platform;
    this.#database = database;
    const following = health.loop('following changes of kv values');
    const follow = (): void => void following.run(() => this.#follow());
    this.#unsubscribe = store.raw.onChange(PREFIX, follow);
    follow();
    platform.loop('keeping earlier kv values', { every: FLUSH_MS }, () => this.#flush());
    platform.loop('removing old kv values', { every: PRUNE_MS }, () => this.#prune());
  }

  close(): void {
    this.#unsubscribe();
    this.#flush();
  }

  async revert(
    { node, since, dryRun, includeUnverified = false }: ParsedInputOf<Api['kv.revert-node']>,
    by: Principal,
  ): Promise<RevertReport> {
    const store = this.#platform.store.raw;
    await store.get(PREFIX);
    this.#follow();
    this.#flush();
    const changes: RevertReport['changes'] = [];
    const skips: RevertReport['skips'] = [];
    const rowsOf = this.#database.prepare(
      'SELECT revision, writer, at, isDeletion, operator, isVerified FROM changes LEFT JOIN operators USING (mesh, revision) WHERE mesh = ? AND key = ? ORDER BY revision',
    );
    const previousOf = this.#database.prepare(
      'SELECT previous FROM changes WHERE mesh = ? AND key = ? AND revision = ?',
    );
    const mesh = this.#mesh ?? '';
    const isUnsigned = ({ writer, at, isVerified }: Row): boolean => writer === node && at >= since && isVerified !== 1;
    const isSuspect = (row: Row): boolean => isUnsigned(row) && (includeUnverified || row.operator === null);
    const revert = async (key: string): Promise<void> => {
      const name = key.slice(PREFIX.length);
      const rows = rowsOf.all(mesh, key) as unknown as Row[];
      const current = store.local.get(key);
      const last = rows.findLastIndex(isSuspect);
      const latest = rows.at(-1);
      if (latest !== undefined && isUnsigned(latest) && !isSuspect(latest))
        return void skips.push({
          name,
          reason: `the node states that ${latest.operator ?? ''} asked for it; if that is false, add --unverified`,
        });
      if (last < 0) return;
      const first = rows.findLastIndex((row, index) => index < last && !isSuspect(row)) + 1;
      const value = (previousOf.get(mesh, key, rows[first]?.revision ?? 0)?.['previous'] ?? null) as Row['previous'];
      if (value === null ? current === undefined : current !== undefined && Buffer.compare(value, current.value) === 0)
        return;
      const isUnchanged =
        last === rows.length - 1 &&
        (current?.revision ?? 0) === (rows[last]?.isDeletion === 1 ? 0 : rows[last]?.revision);
      const write: Write = value === null ? { kind: 'delete', key } : { kind: 'put', key, value };
      const checks = [{ kind: 'revision', key, equals: current?.revision ?? 0 }] as const;
      if (isUnchanged && (dryRun || (await transactAs(store, by, { checks, writes: [write] })).succeeded))
        changes.push({ name, action: value === null ? 'delete the key' : 'restore the earlier value' });
      else skips.push({ name, reason: 'it was changed afterwards' });
    };
    // Keys that the node added go first, to make room for the values that return.
    const query =
      'SELECT key FROM changes WHERE mesh = ? AND writer = ? AND at >= ? GROUP BY key ORDER BY max(previous IS NULL) DESC, key';
    const keys = this.#database.prepare(query).all(mesh, node, since);
    while (keys.length > 0) await Promise.all(keys.splice(0, WRITES_AT_ONCE).map(({ key }) => revert(String(key))));
    return revertReport('kv values', changes, skips);
  }

  #follow(): void {
    const { node, store } = this.#platform;
    const mesh = node.credentials.meshId();
    if (mesh !== this.#mesh) {
      this.#pending.clear();
      this.#seen = Number(
        this.#database.prepare('SELECT max(revision) AS last FROM changes WHERE mesh = ?').get(mesh)?.['last'] ?? 0,
      );
      this.#mesh = mesh;
    }
    const requesters = requestersAfter(this.#platform, this.#seen);
    for (const change of store.raw.recentChanges(PREFIX, this.#seen))
      this.#add(change, requesters.get(change.revision));
  }

  #add({ key, revision, writer, entry, previous }: AppliedChange, requester: Requester | undefined): void {
    this.#seen = revision;
    // Keys with a time to live are locks and heartbeats, which an undo must not revive. A lasting value that one replaces is kept.
    const isLasting = previous !== null && previous.lease === 0;
    if (!isLasting && entry?.lease !== 0) return;
    const rows = this.#pending.get(key) ?? [];
    const operator = requester?.name ?? null;
    const isVerified = Number(requester?.isVerified === true);
    const latest = rows.at(-1);
    const last =
      latest?.writer === writer && latest.operator === operator && latest.isVerified === isVerified
        ? rows.pop()
        : undefined;
    const before = last === undefined ? (isLasting ? previous.value : null) : last.previous;
    rows.push({
      key,
      revision,
      writer,
      at: this.#platform.clock.now().wall,
      isDeletion: Number(entry === null),
      operator,
      isVerified,
      previous: before,
    });
    this.#pending.set(key, rows);
  }

  #flush(): void {
    if (this.#pending.size === 0) return;
    const database = this.#database;
    const mesh = this.#mesh ?? '';
    const lastWriter = database.prepare(
      'SELECT writer, operator FROM changes LEFT JOIN operators USING (mesh, revision) WHERE mesh = ? AND key = ? ORDER BY revision DESC LIMIT 1',
    );
    const insert = database.prepare('INSERT OR IGNORE INTO changes VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)');
    const insertOperator = database.prepare('INSERT OR IGNORE INTO operators VALUES (?, ?, ?, ?)');
    const rows = [...this.#pending.values()].flat();
    // After a failure the rows are tried again, unless they would fill the memory.
    if (rows.reduce((sum, row) => sum + bytesOf(row), 0) > BYTES_MAX) this.#pending.clear();
    database.exec('BEGIN');
    try {
      for (const row of rows) {
        const { key, revision, writer, at, isDeletion, previous } = row;
        const replaced = lastWriter.get(mesh, key);
        const isOthers =
          previous !== null && (replaced?.['writer'] !== writer || replaced['operator'] !== row.operator);
        if (row.operator !== null) insertOperator.run(mesh, revision, row.operator, row.isVerified);
        insert.run(mesh, key, revision, writer, at, isDeletion, Number(isOthers), bytesOf(row), previous);
      }
      database.exec('COMMIT');
    } finally {
      if (database.isTransaction) database.exec('ROLLBACK');
    }
    this.#pending.clear();
    this.#needsPruning = true;
  }

  /** Over its limit, a member's own values go first, so that a flood cannot displace what it took from others. */
  #prune(): void {
    if (!this.#needsPruning) return;
    this.#database.prepare('DELETE FROM changes WHERE at < ?').run(this.#platform.state.retention.cutoff(KEPT_MS));
    const totals =
      'SELECT rowid AS id, sum(bytes) OVER (PARTITION BY writer ORDER BY isOthers DESC, revision DESC, rowid) AS total FROM changes';
    const isOver =
      this.#database.prepare('SELECT 1 FROM changes GROUP BY writer HAVING sum(bytes) > ?').get(BYTES_MAX) !==
      undefined;
    if (isOver)
      this.#database
        .prepare(`DELETE FROM changes WHERE rowid IN (SELECT id FROM (${totals}) WHERE total > ?)`)
        .run(0.9 * BYTES_MAX);
    this.#database.exec('DELETE FROM operators WHERE (mesh, revision) NOT IN (SELECT mesh, revision FROM changes)');
    this.#needsPruning = false;
  }
}
