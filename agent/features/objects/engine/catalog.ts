/** The index of names and versions, on nodes that have the key. A version is retired once it is replaced, or if it is a deletion. */
import type { Database } from './database.ts';
import { isLater, type Summary, supersedes, SYSTEM_PREFIX, type Version } from './version.ts';

/** A version with its position in this node's log. */
export interface Entry extends Summary {
  readonly seq: number;
  readonly isCurrent: boolean;
}

export interface PageRequest {
  readonly prefix: string;
  readonly after: string;
  readonly delimiter: string;
  readonly limit: number;
}

export interface Page {
  readonly entries: readonly Entry[];
  readonly folders: readonly string[];
  /** Where the next page starts; null on the last page. */
  readonly next: { readonly after: string; readonly afterVersion: string | undefined } | null;
}

interface Row {
  readonly seq: number;
  readonly retired: number | null;
  readonly summary: string;
}

const SELECT = 'SELECT seq, retired, summary FROM versions';
const NEWEST_FIRST = 'ORDER BY name, time DESC, id DESC';
/** Sorts after any text that follows a prefix. */
const HIGHEST = '\u{10FFFF}'.repeat(4);
const FIRST_USER_NAME = ' ';

export class Catalog {
  readonly #database: Database;

  constructor(database: Database) {
    this.#database = database;
  }

  /** May be a deletion. */
  latest(name: string): Entry | undefined {
    return this.#select(`WHERE name = ? ${NEWEST_FIRST} LIMIT 1`, name)[0];
  }

  byId(id: string): Entry | undefined {
    return this.#select('WHERE seq = (SELECT seq FROM records WHERE id = ?)', id)[0];
  }

  bySeq(seq: number): Entry | undefined {
    return this.#select('WHERE seq = ?', seq)[0];
  }

  /** Newest first. */
  versions(name: string): Entry[] {
    return this.#select(`WHERE name = ? ${NEWEST_FIRST}`, name);
  }

  /** In the order in which this node learned of them. */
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

  /** A deletion expires last, or the version before it would reappear. */
  expired(before: number, limit: number): Entry[] {
    const isLatest = 'NOT EXISTS (SELECT 1 FROM versions v WHERE v.name = versions.name AND (v.time, v.id) > (versions.time, versions.id))';
    const hasOthers = 'EXISTS (SELECT 1 FROM versions v WHERE v.name = versions.name AND v.seq <> versions.seq)';
    return this.#select(`WHERE retired <= ? AND seq NOT IN contested AND NOT (${isLatest} AND ${hasOthers}) ORDER BY retired LIMIT ?`, before, limit);
  }

  totals(): { readonly objects: number; readonly bytes: number } {
    const sql = 'SELECT count(*) AS objects, total(size) AS bytes FROM versions WHERE retired IS NULL AND name >= ?';
    return { objects: 0, bytes: 0, ...this.#database.get<object>(sql, FIRST_USER_NAME) };
  }

  /** Current objects in the byte order of their names. */
  list(request: PageRequest): Page {
    return this.#page(request, [], (from, after, to, limit) =>
      this.#select('INDEXED BY current_versions WHERE retired IS NULL AND name >= ? AND name <> ? AND name < ? ORDER BY name LIMIT ?', from, after, to, limit),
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

  add(seq: number, { content: _content, ...version }: Version, now: number): void {
    const latest = this.latest(version.name);
    const wins = latest === undefined || isLater(version, latest);
    // A board without a real-time clock may be far behind, which must not shorten the retention.
    const retired = Math.max(now, version.time);
    const { name, time, id, size, isInline, conflictOf, deleted } = version;
    const columns = [seq, name, time, id, size, Number(isInline), Number(conflictOf !== null), wins && !deleted ? null : retired];
    this.#database.run('INSERT INTO versions VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)', ...columns, JSON.stringify(version));
    if (latest === undefined) return;
    if (wins) this.#database.run('UPDATE versions SET retired = ? WHERE seq = ? AND retired IS NULL', retired, latest.seq);
    const [winner, loser] = wins ? [version, latest] : [latest, version];
    if (!supersedes(winner, loser) && !loser.deleted && !name.startsWith(SYSTEM_PREFIX))
      this.#database.run('INSERT OR IGNORE INTO contested VALUES (?)', wins ? latest.seq : seq);
  }

  remove(seq: number): void {
    const removed = this.bySeq(seq);
    if (removed === undefined) return;
    this.#database.run('DELETE FROM versions WHERE seq = ?', seq);
    this.settle(seq);
    const latest = this.latest(removed.name);
    if (latest?.deleted === false && !latest.isCurrent) this.#database.run('UPDATE versions SET retired = NULL WHERE seq = ?', latest.seq);
  }

  /** Seeks past each folder, so a page costs the same however many objects its folders hold. */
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
      const rows = read(Buffer.compare(Buffer.from(last), Buffer.from(start)) > 0 ? last : start, last, prefix + HIGHEST, step);
      const inFolder = rows.findIndex(({ name }) => folderOf(name) !== undefined);
      const folder = folderOf(rows[inFolder]?.name ?? '');
      if (folder !== undefined) {
        items.push(...rows.slice(0, inFolder), folder);
        [last, step] = [folder + HIGHEST, 4];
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
      next: end === undefined ? null : typeof end === 'string' ? { after: end, afterVersion: undefined } : { after: end.name, afterVersion: end.id },
    };
  }

  #select(clauses: string, ...values: (string | number)[]): Entry[] {
    return this.#database
      .all<Row>(`${SELECT} ${clauses}`, ...values)
      .map(({ seq, retired, summary }) => Object.assign(JSON.parse(summary) as Summary, { seq, isCurrent: retired === null }));
  }
}
