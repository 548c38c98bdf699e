/** The values that each member replaced or deleted, as this node saw it. It is private, so that member cannot erase it. */
import { MIGRATIONS } from './migrations.ts';
import type { DatabaseSync } from 'node:sqlite';
import { isFault } from '#core/errors/fault.ts';
import type { Store } from '#mesh/driver/store/store.ts';
import type { AppliedChange, Write } from '#mesh/store/types.ts';
import type { Principal } from '../contract/principal.ts';
import { type RevertedKey, revertReport, type RevertReport, type RevertRequest } from '../contract/revert.ts';
import type { Platform } from '../feature.ts';
import { type Requester, requestersAfter, transactFor } from '../store/requesters.ts';
import { UNDO_KEPT_MS } from './undo-points.ts';

/**
 * The most bytes of undo log for each node that writes. It exceeds the quota of all keys, so that one deletion of
 * everything fits.
 */
const BYTES_MAX = 10 * 1_024 * 1_024;
const ROW_BYTES = 32;
/** Changes wait in memory this long. After a crash, the mesh's log supplies them again. */
const FLUSH_MS = 30_000;
const PRUNE_MS = 600_000;
const WRITES_AT_ONCE = 64;

interface Row {
  readonly key: string;
  readonly revision: number;
  readonly writer: string;
  readonly at: number;
  readonly isDeletion: number;
  /** The operator who requested the change, according to the writing node. */
  readonly operator: string | null;
  readonly isVerified: number | null;
  /** The key's value before the change, or null if the key was new. */
  readonly previous: Uint8Array | null;
}

interface Keys {
  readonly prefix: string;
  /** A plural noun that names these keys in messages. */
  readonly what: string;
}

interface Followed extends Keys {
  /**
   * If true, one requester's changes to a key share a row until the row is flushed, so an undo reverts all of them or
   * none.
   */
  readonly mergesChanges?: boolean;
  readonly includes?: (key: string) => boolean;
  /** Returns the requester to whom a change is attributed, or undefined to leave the change out of the undo log. */
  readonly attribute?: (change: AppliedChange, requester: Requester | undefined) => Requester | undefined;
}

interface Prepared {
  readonly name: string;
  readonly action: string;
  /** The value to write, or null to delete the key. */
  readonly value: Uint8Array | null;
}

/** What to write for a key, or undefined to leave it. */
export type Prepare = (reverted: RevertedKey<Uint8Array>) => Promise<Prepared | undefined> | Prepared;

interface Reverted extends Keys {
  readonly prepare: Prepare;
  readonly store: Store;
  /** If true, only changes in this undo log count as later changes that prevent a revert. */
  readonly isPartial?: boolean | undefined;
}

/** Selects the changes that an operator asked for, through any node. */
interface OperatorRequest extends Pick<RevertRequest, 'since' | 'dryRun'> {
  readonly operator: string;
}

interface Planned extends Pick<RevertedKey<Uint8Array>, 'earlier' | 'current'> {
  readonly revision: number;
  /** Nobody has changed the key after the node. */
  readonly isLatest: boolean;
}

const bytesOf = ({ key, previous }: Row): number => ROW_BYTES + key.length + (previous?.length ?? 0);

export class UndoLog {
  readonly #platform: Platform;
  readonly #followed: Followed;
  readonly #database: DatabaseSync;
  readonly #unsubscribe: () => void;
  /** The changes that are not yet in the database, by key, oldest first. */
  readonly #pending = new Map<string, Row[]>();
  #mesh: string | undefined;
  #seen = 0;
  #needsPruning = true;

  static async open(platform: Platform, followed: Followed): Promise<UndoLog> {
    return new UndoLog(platform, followed, await platform.state.database({ migrations: MIGRATIONS, salvages: true }));
  }

  private constructor(platform: Platform, followed: Followed, database: DatabaseSync) {
    const { store, health } = platform;
    this.#platform = platform;
    this.#followed = followed;
    this.#database = database;
    const following = health.loop(`following changes of ${followed.what}`);
    const follow = (): void => void following.run(() => this.#follow());
    this.#unsubscribe = store.raw.onChange(followed.prefix, follow);
    follow();
    platform.loop(`keeping earlier ${followed.what}`, { every: FLUSH_MS }, () => this.#flush());
    platform.loop(`removing old ${followed.what}`, { every: PRUNE_MS }, () => this.#prune());
  }

  close(): void {
    this.#unsubscribe();
    this.#flush();
  }

  async revert(
    { prefix, what, prepare, store, isPartial = false }: Reverted,
    request: RevertRequest | OperatorRequest,
    by: Principal,
  ): Promise<RevertReport> {
    const { dryRun } = request;
    await store.get(prefix);
    this.#follow();
    this.#flush();
    const { wanted, skips } = this.#plan(prefix, isPartial, request);
    const together = new Set([...wanted].flatMap(([key, { isLatest }]) => (isLatest ? [key] : [])));
    const changes = new Map<string, RevertReport['changes'][number]>();
    const failures: RevertReport['skips'] = [];
    const revert = async (suffix: string, { revision, isLatest, ...values }: Planned): Promise<void> => {
      const prepared = await prepare({ key: suffix, ...values, together, dryRun: dryRun || !isLatest });
      if (prepared === undefined) return;
      const { name, action, value } = prepared;
      const key = prefix + suffix;
      const write: Write = value === null ? { kind: 'delete', key } : { kind: 'put', key, value };
      const checks = [{ kind: 'revision', key, equals: revision }] as const;
      if (isLatest && (dryRun || (await transactFor(store, by, { checks, writes: [write] })).succeeded))
        changes.set(`${action} ${name}`, { name, action });
      else skips.push({ name, reason: 'it was changed afterwards' });
    };
    const attempt = ([name, planned]: [string, Planned]): Promise<void> =>
      revert(name, planned).catch((error: unknown) => {
        // A store that refuses one write would refuse the others too.
        if (!isFault(error) || error.code.startsWith('RN-STORE-')) throw error;
        failures.push({ name, reason: error.message });
      });
    const queue = [...wanted];
    while (queue.length > 0) await Promise.all(queue.splice(0, WRITES_AT_ONCE).map(attempt));
    return revertReport(what, [...changes.values()], skips, failures);
  }

  /**
   * Plans the revert of a node's or an operator's changes; the result's keys lack the prefix. Keys that the node added are deleted
   * first, to make room for the restored values.
   */
  #plan(
    prefix: string,
    isPartial: boolean,
    request: RevertRequest | OperatorRequest,
  ): { wanted: Map<string, Planned>; skips: RevertReport['skips'] } {
    const { since } = request;
    const { node = null, includeUnverified = false } = 'node' in request ? request : {};
    const operator = 'operator' in request ? request.operator : null;
    const wanted = new Map<string, Planned>();
    const skips: RevertReport['skips'] = [];
    const keysOf = this.#database.prepare(
      'SELECT key FROM changes LEFT JOIN operators USING (mesh, revision) WHERE mesh = ? AND (writer = ? OR operator = ?) AND at >= ? AND instr(key, ?) = 1 GROUP BY key ORDER BY max(previous IS NULL) DESC, key',
    );
    const rowsOf = this.#database.prepare(
      'SELECT revision, writer, at, isDeletion, operator, isVerified FROM changes LEFT JOIN operators USING (mesh, revision) WHERE mesh = ? AND key = ? ORDER BY revision',
    );
    const previousOf = this.#database.prepare(
      'SELECT previous FROM changes WHERE mesh = ? AND key = ? AND revision = ?',
    );
    const mesh = this.#mesh ?? '';
    const isUnsigned = ({ writer, at, isVerified }: Row): boolean => writer === node && at >= since && isVerified !== 1;
    const isSuspect = (row: Row): boolean =>
      operator === null
        ? isUnsigned(row) && (includeUnverified || row.operator === null)
        : row.operator === operator && row.at >= since;
    for (const key of keysOf.all(mesh, node, operator, since, prefix).map((row) => String(row['key']))) {
      const name = key.slice(prefix.length);
      const rows = rowsOf.all(mesh, key) as unknown as Row[];
      const { value: current = null, revision = 0 } = this.#platform.store.raw.local.get(key) ?? {};
      const last = rows.findLastIndex(isSuspect);
      const latest = rows.at(-1);
      if (latest !== undefined && isUnsigned(latest) && !isSuspect(latest)) {
        const reason = `the node states that ${latest.operator ?? ''} asked for it; if that is false, add --unverified`;
        skips.push({ name, reason });
        continue;
      }
      if (last < 0) continue;
      const first = rows.findLastIndex((row, index) => index < last && !isSuspect(row)) + 1;
      const earlier = (previousOf.get(mesh, key, rows[first]?.revision ?? 0)?.['previous'] ?? null) as Row['previous'];
      const isReverted =
        earlier === null || current === null ? earlier === current : Buffer.compare(earlier, current) === 0;
      if (isReverted) continue;
      const isAsLogged = revision === (latest?.isDeletion === 1 ? 0 : latest?.revision);
      // The log has no row for the end of a key with a time to live, which may have replaced a lasting value.
      const hasExpired = operator !== null && current === null;
      const isLatest = last === rows.length - 1 && (isPartial || isAsLogged || hasExpired);
      wanted.set(name, { earlier, current, revision, isLatest });
    }
    return { wanted, skips };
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
    const { prefix, includes, attribute } = this.#followed;
    const recent = store.raw.storedChanges(prefix, this.#seen);
    const changes = includes === undefined ? recent : recent.filter(({ key }) => includes(key));
    const requesters = changes.length === 0 ? undefined : requestersAfter(this.#platform, this.#seen);
    this.#seen = recent.at(-1)?.revision ?? this.#seen;
    for (const change of changes) {
      const stated = requesters?.get(change.revision);
      const requester = attribute === undefined ? stated : attribute(change, stated);
      if (attribute === undefined || requester !== undefined) this.#add(change, requester);
    }
  }

  #add({ key, revision, writer, entry, previous }: AppliedChange, requester: Requester | undefined): void {
    // Keys with a time to live are locks and heartbeats, which an undo must not revive. A lasting value that one replaces is kept.
    const isLasting = previous !== null && previous.lease === 0;
    if (!isLasting && entry?.lease !== 0) return;
    const rows = this.#pending.get(key) ?? [];
    const operator = requester?.name ?? null;
    const isVerified = Number(requester?.isVerified === true);
    const latest = rows.at(-1);
    const isSameRequester =
      latest?.writer === writer && latest.operator === operator && latest.isVerified === isVerified;
    const last = isSameRequester && this.#followed.mergesChanges === true ? rows.pop() : undefined;
    const earlierValue = (): Row['previous'] =>
      isLasting ? (this.#platform.store.raw.decrypt(previous)?.value ?? null) : null;
    rows.push({
      key,
      revision,
      writer,
      at: this.#platform.clock.now().wall,
      isDeletion: Number(entry === null),
      operator,
      isVerified,
      previous: last === undefined ? earlierValue() : last.previous,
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
        // An operator is the same requester through every node.
        const isOwn =
          replaced?.['operator'] === row.operator && (row.operator !== null || replaced['writer'] === writer);
        const isOthers = previous !== null && !isOwn;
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

  /**
   * Deletes expired rows, and rows beyond a writer's limit. The writer's own replaced values go first, so that a flood
   * cannot displace what it overwrote of others.
   */
  #prune(): void {
    if (!this.#needsPruning) return;
    this.#database.prepare('DELETE FROM changes WHERE at < ?').run(this.#platform.state.retention.cutoff(UNDO_KEPT_MS));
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
