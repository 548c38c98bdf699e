/**
 * Frees versions that the quorum has approved. The approval holds only the digest of a list of ids. Each holder fetches the list from
 * any node and checks it against the digest, so no sender can add to it.
 */
import { createHash } from 'node:crypto';
import type { Cluster } from './cluster.ts';
import { batchesOf } from '#agent/platform/control/concurrency.ts';
import type { Database } from './database.ts';
import type { Environment } from './environment.ts';
import { OBJECT_LIMITS as LIMITS } from '#agent/features/storage/objects/public/limits.ts';
import type { RecordLog } from './record-log.ts';

const IDS_PER_COMMIT = 500;
/** A list whose request was refused, or whose approval has been dropped, is forgotten after this time. */
const UNAPPROVED_MS = 86_400_000;

interface Status {
  readonly digest: string;
  readonly since: number;
  readonly done: number;
}

export class FreeLists {
  readonly #env: Environment;
  readonly #database: Database;
  readonly #log: RecordLog;
  readonly #cluster: Cluster;

  constructor(env: Environment, database: Database, log: RecordLog, cluster: Cluster) {
    this.#env = env;
    this.#database = database;
    this.#log = log;
    this.#cluster = cluster;
  }

  /** Stores the ids, and returns the digests to be approved. */
  async propose(ids: readonly string[]): Promise<string[]> {
    const digests: string[] = [];
    for (const list of batchesOf([...new Set(ids)], LIMITS.freeListIdsMax)) digests.push(await this.#store(list));
    return digests;
  }

  /**
   * Returns the version ids of a list, in the order in which they must be freed. Empty if this node does not have the
   * list.
   */
  read(digest: string): string[] {
    return this.#database
      .all<{ id: string }>('SELECT id FROM free_lists WHERE digest = ? ORDER BY position', digest)
      .map(({ id }) => id);
  }

  async carryOut(): Promise<void> {
    const database = this.#database;
    for (const digest of this.#env.approvedLists()) {
      const status = database.get<Status>('SELECT done FROM free_list_status WHERE digest = ?', digest);
      if (status?.done === 1 || (status === undefined && !(await this.#fetch(digest)))) continue;
      for (const ids of batchesOf(this.read(digest), IDS_PER_COMMIT))
        await database.commit(() => ids.forEach((id) => this.#log.free(id)));
      await database.commit(() => database.run('UPDATE free_list_status SET done = 1 WHERE digest = ?', digest));
    }
  }

  async forgetUnapproved(): Promise<void> {
    const database = this.#database;
    const old = database.all<Status>(
      'SELECT digest FROM free_list_status WHERE since < ?',
      this.#env.elapsed() - UNAPPROVED_MS,
    );
    for (const { digest } of old.filter((status) => !this.#env.approvedLists().includes(status.digest)))
      await database.commit(() =>
        ['free_lists', 'free_list_status'].forEach((table) =>
          database.run(`DELETE FROM ${table} WHERE digest = ?`, digest),
        ),
      );
  }

  async #fetch(digest: string): Promise<boolean> {
    for (const { id } of this.#cluster.reachable().filter(({ id }) => id !== this.#env.self)) {
      const ids = (await this.#cluster.call(id, 'list', { digest }))?.value;
      if (ids !== undefined && digestOf(ids) === digest) return (await this.#store(ids)) === digest;
    }
    return false;
  }

  async #store(ids: readonly string[]): Promise<string> {
    const database = this.#database;
    const digest = digestOf(ids);
    await database.commit(() => {
      for (const [position, id] of ids.entries())
        database.run('INSERT OR IGNORE INTO free_lists VALUES (?, ?, ?)', digest, position, id);
      database.run('INSERT OR REPLACE INTO free_list_status VALUES (?, ?, 0)', digest, this.#env.elapsed());
    });
    return digest;
  }
}

function digestOf(ids: readonly string[]): string {
  return createHash('sha256').update(ids.join()).digest('hex');
}
