/** The index of names and versions, on nodes that have the key. A version is retired once it is replaced, or if it is a deletion. */
import type { Receipt, Entry, Page } from '#agent/features/storage/objects/public/catalog-entry.ts';
import type { Database } from './database.ts';
import {
  AFTER_ALL as HIGHEST,
  isLater,
  type Summary,
  supersedes,
  SYSTEM_PREFIX,
  UPLOADS_PREFIX,
  type Version,
} from '#agent/features/storage/objects/public/version.ts';

export interface Usage {
  readonly versions: number;
  readonly bytes: number;
}

export interface PageRequest {
  readonly prefix: string;
  readonly after: string;
  readonly delimiter: string;
  readonly limit: number;
}

interface Row {
  readonly seq: number;
  readonly retired: number | null;
  readonly summary: string;
}

const SELECT = 'SELECT seq, retired, summary FROM versions';
const NEWEST_FIRST = 'ORDER BY name, time DESC, id DESC';
const FIRST_USER_NAME = ' ';

export class Catalog {
  readonly #database: Database;

  constructor(database: Database) {
    this.#database = database;
  }

  /** Returns the newest version of a name, which may be a deletion marker. */
  latest(name: string): Entry | undefined {
    return this.#select(`WHERE name = ? ${NEWEST_FIRST} LIMIT 1`, name)[0];
  }

  byId(id: string): Entry | undefined {
    return this.#select('WHERE seq = (SELECT seq FROM records WHERE id = ?)', id)[0];
  }

  bySeq(seq: number): Entry | undefined {
    return this.#select('WHERE seq = ?', seq)[0];
  }

  /** Returns all versions of a name, newest first. */
  versions(name: string): Entry[] {
    return this.#select(`WHERE name = ? ${NEWEST_FIRST}`, name);
  }

  /** Returns the versions after a log position, in the order in which this node learned of them. */
  since(seq: number, limit: number): Entry[] {
    return this.#select('WHERE seq > ? ORDER BY seq LIMIT ?', seq, limit);
  }

  chunkedSince(seq: number, limit: number): Entry[] {
    return this.#select('WHERE inline = 0 AND seq > ? ORDER BY seq LIMIT ?', seq, limit);
  }

  conflictCopies(limit: number): Entry[] {
    return this.#select('WHERE conflict = 1 AND retired IS NULL ORDER BY name LIMIT ?', limit);
  }

  /** Versions that may have lost a conflict. */
  contested(): Entry[] {
    return this.#select('WHERE seq IN (SELECT seq FROM contested)');
  }

  settle(seq: number): void {
    this.#database.run('DELETE FROM contested WHERE seq = ?', seq);
  }

  /**
   * Starts the retention period of retired versions and of uploads, at this running time. Call it only inside a commit.
   */
  startRetention(elapsed: number): void {
    const database = this.#database;
    const insert = 'INSERT OR IGNORE INTO retirements SELECT seq, ? FROM versions WHERE';
    database.run(`${insert} retired IS NOT NULL`, elapsed);
    database.run(`${insert} name >= ? AND name < ?`, elapsed, UPLOADS_PREFIX, UPLOADS_PREFIX + HIGHEST);
    // The count restarts if its file is lost.
    database.run('UPDATE retirements SET since = ?1 WHERE since > ?1', elapsed);
    database.run(
      'UPDATE trash SET since = min(since, ?1), retired_since = min(retired_since, ?1) WHERE since > ?1 OR retired_since > ?1',
      elapsed,
    );
  }

  retiredSince(seq: number): number | undefined {
    return this.#database.get<{ since: number }>('SELECT since FROM retirements WHERE seq = ?', seq)?.since;
  }

  /** Versions whose retention started by `before`, in the order of the log. */
  retiredBy(
    before: number,
    after: number,
    limit: number,
  ): { readonly seq: number; readonly id: string; readonly name: string; readonly since: number }[] {
    const sql =
      'SELECT seq, id, name, since FROM retirements JOIN versions USING (seq) WHERE seq > ? AND since <= ? ORDER BY seq LIMIT ?';
    return this.#database.all(sql, after, before, limit);
  }

  /**
   * Whether a retired version may be freed. A deletion marker must expire last, or the version before it would
   * reappear.
   */
  mayExpire(seq: number): boolean {
    const isLatest =
      'NOT EXISTS (SELECT 1 FROM versions v WHERE v.name = versions.name AND (v.time, v.id) > (versions.time, versions.id))';
    const hasOthers = 'EXISTS (SELECT 1 FROM versions v WHERE v.name = versions.name AND v.seq <> versions.seq)';
    return (
      this.#select(
        `WHERE seq = ? AND retired IS NOT NULL AND seq NOT IN contested AND NOT (${isLatest} AND ${hasOthers})`,
        seq,
      ).length > 0
    );
  }

  totals(): { readonly objects: number; readonly bytes: number } {
    const sql = 'SELECT count(*) AS objects, total(size) AS bytes FROM versions WHERE retired IS NULL AND name >= ?';
    return { objects: 0, bytes: 0, ...this.#database.get<object>(sql, FIRST_USER_NAME) };
  }

  /** Replaced and deleted versions, and the parts of unfinished uploads. */
  usage(): { readonly old: Usage; readonly uploads: Usage } {
    const sum = (where: string, ...values: string[]): Usage => ({
      versions: 0,
      bytes: 0,
      ...this.#database.get<object>(
        `SELECT count(*) AS versions, total(size) AS bytes FROM versions WHERE ${where}`,
        ...values,
      ),
    });
    return {
      old: sum('retired IS NOT NULL AND name >= ?', FIRST_USER_NAME),
      uploads: sum('name >= ? AND name < ?', UPLOADS_PREFIX, UPLOADS_PREFIX + HIGHEST),
    };
  }

  /** Replaced and deleted versions, oldest first for each name. It leaves out names with an unresolved conflict. */
  retiredUnder(prefix: string): Entry[] {
    const isSettled = 'name NOT IN (SELECT name FROM versions WHERE seq IN contested)';
    return this.#select(
      `WHERE retired IS NOT NULL AND name >= ? AND name < ? AND ${isSettled} ORDER BY name, time, id`,
      prefix || FIRST_USER_NAME,
      prefix + HIGHEST,
    );
  }

  /** Current objects in the byte order of their names. */
  list(request: PageRequest): Page {
    return this.#page(request, [], (from, after, to, limit) =>
      this.#select(
        'INDEXED BY current_versions WHERE retired IS NULL AND name >= ? AND name <> ? AND name < ? ORDER BY name LIMIT ?',
        from,
        after,
        to,
        limit,
      ),
    );
  }

  /** All versions, by name and then newest first. */
  listVersions(request: PageRequest, afterVersion?: string): Page {
    const ofLastName = afterVersion === undefined ? [] : this.versions(request.after);
    const rest = ofLastName.slice(ofLastName.findIndex(({ id }) => id === afterVersion) + 1);
    return this.#page(request, rest, (from, after, to, limit) =>
      this.#select(`WHERE name >= ? AND name <> ? AND name < ? ${NEWEST_FIRST} LIMIT ?`, from, after, to, limit),
    );
  }

  /** Records that a version's operator is verified, when the signature arrives after the version. */
  confirmOperator(seq: number, origin: string, operator: string): void {
    const entry = this.bySeq(seq);
    if (entry?.origin === origin && entry.statedOperator === operator && entry.operator === undefined)
      this.#database.run(
        "UPDATE versions SET summary = json_set(summary, '$.operator', ?) WHERE seq = ?",
        operator,
        seq,
      );
  }

  /**
   * Adds a version to the index. If it becomes the latest of its name, returns the previous latest as it was before.
   */
  add(seq: number, { content: _content, ...version }: Version, receipt: Receipt, now: number): Entry | undefined {
    const latest = this.latest(version.name);
    const wins = latest === undefined || isLater(version, latest);
    // Marks the version as retired. It expires by the running time in `retirements`, not by this time.
    const retired = Math.max(now, version.time);
    const { name, time, id, size, isInline, conflictOf, deleted } = version;
    const columns = [
      seq,
      name,
      time,
      id,
      size,
      Number(isInline),
      Number(conflictOf !== null),
      wins && !deleted ? null : retired,
    ];
    this.#database.run(
      'INSERT INTO versions VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)',
      ...columns,
      JSON.stringify({ ...version, ...receipt }),
    );
    if (latest === undefined) return undefined;
    if (wins)
      this.#database.run('UPDATE versions SET retired = ? WHERE seq = ? AND retired IS NULL', retired, latest.seq);
    const [winner, loser] = wins ? [version, latest] : [latest, version];
    if (!supersedes(winner, loser) && !loser.deleted && !name.startsWith(SYSTEM_PREFIX))
      this.#database.run('INSERT OR IGNORE INTO contested VALUES (?)', wins ? latest.seq : seq);
    return wins ? latest : undefined;
  }

  remove(seq: number): void {
    const removed = this.bySeq(seq);
    if (removed === undefined) return;
    this.#database.run('DELETE FROM versions WHERE seq = ?', seq);
    this.#database.run('DELETE FROM retirements WHERE seq = ?', seq);
    this.settle(seq);
    const latest = this.latest(removed.name);
    if (latest?.deleted !== false || latest.isCurrent) return;
    this.#database.run('UPDATE versions SET retired = NULL WHERE seq = ?', latest.seq);
    this.#database.run('DELETE FROM retirements WHERE seq = ?', latest.seq);
  }

  /**
   * Reads one page of a listing. It seeks past each folder, so a page costs the same however many files its folders
   * hold.
   */
  #page(
    { prefix, after, delimiter, limit }: PageRequest,
    first: readonly Entry[],
    read: (from: string, after: string, to: string, limit: number) => Entry[],
  ): Page {
    const folderOf = (name: string): string | undefined => {
      const end = delimiter === '' || !name.startsWith(prefix) ? -1 : name.indexOf(delimiter, prefix.length);
      return end < 0 ? undefined : name.slice(0, end + delimiter.length);
    };
    const items: (Entry | string)[] = first.filter(({ name }) => name.startsWith(prefix));
    const start = prefix || FIRST_USER_NAME;
    let last = folderOf(after)?.concat(HIGHEST) ?? after;
    let step = delimiter === '' ? limit + 1 : 4;
    while (items.length <= limit) {
      const rows = read(
        Buffer.compare(Buffer.from(last), Buffer.from(start)) > 0 ? last : start,
        last,
        prefix + HIGHEST,
        step,
      );
      const inFolder = rows.findIndex(({ name }) => folderOf(name) !== undefined);
      const folder = folderOf(rows[inFolder]?.name ?? '');
      if (folder !== undefined) {
        items.push(...rows.slice(0, inFolder), folder);
        last = folder + HIGHEST;
        step = 4;
      } else if (rows.length < step || items.length + rows.length > limit) {
        items.push(...rows);
        break;
      } else step = Math.min(8 * step, limit + 1 - items.length);
    }
    const shown = items.slice(0, limit);
    const end = items.length > limit ? shown.at(-1) : undefined;
    return {
      entries: shown.filter((item) => typeof item !== 'string'),
      folders: shown.filter((item) => typeof item === 'string'),
      next:
        end === undefined
          ? null
          : typeof end === 'string'
            ? { after: end, afterVersion: undefined }
            : { after: end.name, afterVersion: end.id },
    };
  }

  #select(clauses: string, ...values: (string | number)[]): Entry[] {
    return this.#database
      .all<Row>(`${SELECT} ${clauses}`, ...values)
      .map(({ seq, retired, summary }) =>
        Object.assign(JSON.parse(summary) as Summary, { seq, isCurrent: retired === null }),
      );
  }
}
