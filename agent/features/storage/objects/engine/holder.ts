/**
 * The chunks on this node. A chunk is kept while a record claims it, even a record that has not arrived yet. A file is deleted only when
 * the index says that its last record was freed; a file that the index does not know is kept as unreferenced.
 */
import { forEachLimited, KeyedLock } from '#agent/platform/control/concurrency.ts';
import type { Database } from './database.ts';
import type { Environment } from './environment.ts';
import { OBJECT_LIMITS as LIMITS } from '#agent/features/storage/objects/public/limits.ts';
import { type Claim, lengthOf, type Report } from './protocol.ts';
import type { Pieces } from '#agent/features/storage/objects/public/sealed-record.ts';
import type { RecordLog } from './record-log.ts';
import { hasValidChecksum } from '#agent/features/storage/objects/public/store-key.ts';

const DAY_MS = 86_400_000;
/** After a failed write, the disk counts as read-only for this long. */
const FAILURE_MS = 30_000;
/** The placeholder record id in the claim on a chunk file that no known record uses. */
const NO_RECORD = '0'.repeat(32);
const FILES_AT_ONCE = 64;
/** The share of the reserve that even writes with `useReserve` leave free. */
const LAST_RESERVE = 1 / 8;

export class Holder {
  /**
   * If true, chunks without claims are kept. It is set while the index is incomplete, because their records may still
   * arrive.
   */
  keepsAll = false;
  readonly #env: Environment;
  readonly #database: Database;
  readonly #log: RecordLog;
  readonly #files = new KeyedLock();
  /** Claims that are being released. */
  readonly #leaving = new Set<string>();
  /** The writes that have claimed nothing since the current search for abandoned writes began. */
  #suspects = new Set<string>();
  #usedBytes: number;
  #unreferencedBytes: number;
  /** Bytes that are being written. */
  #reservedBytes = 0;
  #written: { day: number; bytes: number };
  #damage: { count: number; at: number | null };

  constructor(env: Environment, database: Database, log: RecordLog) {
    this.#env = env;
    this.#database = database;
    this.#log = log;
    this.#usedBytes =
      database.get<{ bytes: number }>('SELECT total(size) AS bytes FROM (SELECT size FROM claims GROUP BY chunk)')
        ?.bytes ?? 0;
    this.#unreferencedBytes =
      database.get<{ bytes: number }>('SELECT total(size) AS bytes FROM claims WHERE record = ?', NO_RECORD)?.bytes ??
      0;
    this.#written = database.readState('written') ?? { day: 0, bytes: 0 };
    this.#damage = database.readState('damage') ?? { count: 0, at: null };
    log.onFree.add((record) => this.#dropRecord(record));
  }

  get hasChunks(): boolean {
    return this.#usedBytes > 0;
  }

  report(): Omit<Report, 'appliesRanges' | 'epoch' | 'formerHolders' | 'hasKey' | 'index' | 'keys' | 'now'> {
    const { disk } = this.#env;
    const { totalBytes, freeBytes, isReadOnly } = disk.space();
    const { capacityBytes, dailyBytesMax, chunkBytes } = this.#env.policy();
    const reserve = reserveOf(totalBytes);
    const room = (capacityBytes ?? Number.POSITIVE_INFINITY) - this.#usedBytes;
    const writtenTodayBytes = this.#writtenToday();
    const needed = this.#reservedBytes + 2 * chunkBytes;
    const shortage = {
      bytes: Math.ceil(needed - Math.min(freeBytes - reserve, room)),
      isAtCapacity: room < freeBytes - reserve,
      otherBytes: Math.max(0, Math.floor(totalBytes - freeBytes - this.#usedBytes)),
    };
    const state = (): Report['state'] => {
      if (isReadOnly || this.#env.elapsed() - this.#database.failedAt < FAILURE_MS) return 'read-only';
      if (freeBytes < reserve / 2 || room < 0) return 'overfull';
      if (shortage.bytes > 0) return 'full';
      return dailyBytesMax !== null && writtenTodayBytes + needed > dailyBytesMax ? 'budget' : 'ok';
    };
    return {
      state: state(),
      disk: disk.description,
      capacityBytes: Math.min(capacityBytes ?? totalBytes, totalBytes),
      freeBytes: Math.max(0, Math.floor(Math.min(freeBytes - reserve, room))),
      usedBytes: this.#usedBytes,
      unreferencedBytes: this.#unreferencedBytes,
      ...(shortage.bytes > 0 && { shortage }),
      writtenTodayBytes,
      dailyBytesMax,
      damaged: this.#damage.count,
      damagedAt: this.#damage.at,
    };
  }

  holds(chunk: string): boolean {
    return this.#sizeOf(chunk) !== undefined;
  }

  has([record, chunk]: Claim): boolean {
    return this.#database.get('SELECT 1 FROM claims WHERE chunk = ? AND record = ?', chunk, record) !== undefined;
  }

  /** Whether this node needs no copy for the claim: it has one, or it has freed the record. */
  satisfies(claim: Claim): boolean {
    return this.has(claim) || this.#log.isFreed(claim[0]);
  }

  /**
   * Stores a chunk for a record. Resolves to true when chunk and claim are durable, and to false if the disk does not
   * take them or the record has been freed.
   */
  put([record, chunk]: Claim, data: Pieces, useReserve = false): Promise<boolean> {
    return this.#files.run(chunk, async () => {
      const size = lengthOf(data);
      const existing = this.holds(chunk) ? await this.#env.disk.read(chunk) : undefined;
      const written = existing !== undefined && Buffer.concat(data).equals(existing) ? 0 : size;
      // A chunk's bytes never change, so no sender may replace an intact copy.
      if (written > 0 && existing !== undefined && this.#isIntact(chunk, existing)) return false;
      if (written > 0 && this.report().state !== 'ok' && !(useReserve && this.#hasReserve(written))) return false;
      const isNew = written > 0 && existing === undefined && (await this.#env.disk.sizeOf(chunk)) === undefined;
      this.#reservedBytes += written;
      try {
        if (written > 0) await this.#env.disk.write(chunk, data);
        this.#written = { day: this.#today(), bytes: this.#writtenToday() + written };
        return await this.#database.commit(() => {
          this.#database.writeState('written', this.#written);
          const isClaimed = this.#addClaim([record, chunk], size);
          if (!isClaimed && isNew) this.#scheduleRemoval(chunk);
          return isClaimed;
        });
      } catch (error) {
        this.#database.failedAt = this.#env.elapsed();
        this.#env.onError(error);
        if (isNew) this.#removeIfUnclaimed(chunk);
        return false;
      } finally {
        this.#reservedBytes -= written;
      }
    });
  }

  /** Reads a chunk, or returns undefined if this node lacks it. The caller must verify the data. */
  async get(chunk: string): Promise<Uint8Array | undefined> {
    if (!this.holds(chunk)) return undefined;
    const data = await this.#env.disk.read(chunk);
    if (data === undefined) await this.verify(chunk);
    return data;
  }

  async claim(claims: readonly Claim[]): Promise<boolean[]> {
    // A power cut may have left such a file half written.
    for (const [, chunk] of this.#unreferencedBytes > 0 ? claims : [])
      if (this.has([NO_RECORD, chunk])) await this.verify(chunk);
    return this.#database.commit(() =>
      claims.map((claim) => {
        const size = this.#sizeOf(claim[1]);
        return size !== undefined && this.#addClaim(claim, size);
      }),
    );
  }

  /** Adds the claims whose files have the expected size. The next scrub verifies them. */
  reclaim(uses: readonly { readonly record: string; readonly chunk: string; readonly size: number }[]): Promise<void> {
    return this.#database.commit(() =>
      uses.forEach(({ record, chunk, size }) => this.#sizeOf(chunk) === size && this.#addClaim([record, chunk], size)),
    );
  }

  async confirm(claims: readonly Claim[]): Promise<boolean[]> {
    for (const claim of claims) if (this.has(claim)) await this.verify(claim[1]);
    return this.#database.commit(() =>
      claims.map((claim) => this.satisfies(claim) && !this.#leaving.has(claim.join())),
    );
  }

  /**
   * Drops the claims that `confirmed` shows to be held by other nodes. Each claim is marked first, so two holders can
   * never both release it in reliance on the other.
   */
  async release(claims: readonly Claim[], confirmed: () => Promise<readonly boolean[]>): Promise<boolean[]> {
    const marked = claims.map((claim) => !this.#leaving.has(claim.join()) && this.#leaving.add(claim.join()).size > 0);
    try {
      const released = (await confirmed()).map((isConfirmed, index) => isConfirmed && marked[index] === true);
      await this.#database.commit(() =>
        claims.forEach((claim, index) => released[index] === true && this.#dropClaim(claim)),
      );
      return released;
    } finally {
      for (const [index, claim] of claims.entries()) if (marked[index] === true) this.#leaving.delete(claim.join());
    }
  }

  /**
   * Returns whether a chunk is intact, and drops a damaged copy, which repair then replaces. Without the key, only
   * `isRejected` reveals a copy that was altered on purpose.
   */
  verify(chunk: string, isRejected = false): Promise<boolean> {
    return this.#files.run(chunk, async () => {
      if (!this.holds(chunk)) return false;
      const data = await this.#env.disk.read(chunk);
      if (data !== undefined && this.#isIntact(chunk, data) && !(isRejected && this.#log.keys === undefined))
        return true;
      const isCopy = !this.has([NO_RECORD, chunk]);
      await this.#database.commit(() => {
        for (const { record } of this.#database.all<{ record: string }>(
          'SELECT record FROM claims WHERE chunk = ?',
          chunk,
        ))
          this.#dropClaim([record, chunk], data === undefined ? 'unreadable' : 'damaged');
        if (isCopy) this.countDamage();
      });
      return false;
    });
  }

  /**
   * Counts a damaged copy, and records an event unless there was damage in the last day. Call it only inside a commit.
   */
  countDamage(): void {
    const now = this.#env.now();
    const isNews = now - (this.#damage.at ?? Number.NEGATIVE_INFINITY) > DAY_MS;
    if (isNews)
      this.#env.notify(
        'OBJECT_DAMAGED',
        `stored data on ${this.#env.disk.description} was damaged; it is restored from other nodes`,
      );
    this.#damage = { count: this.#damage.count + 1, at: now };
    this.#database.writeState('damage', this.#damage);
  }

  /** Bytes claimed by known records, and by these writes. */
  neededBytes(openWrites: readonly string[]): number {
    const sql = `SELECT total(size) AS bytes FROM (SELECT size FROM claims
      WHERE record IN (SELECT id FROM records) OR record IN (SELECT value FROM json_each(?)) GROUP BY chunk)`;
    return this.#database.get<{ bytes: number }>(sql, JSON.stringify(openWrites))?.bytes ?? 0;
  }

  /** Drops the claims of writes that never produced a record. `openWrites` must first learn all records, or else return undefined. */
  async dropAbandoned(openWrites: () => Promise<readonly string[] | undefined>): Promise<void> {
    const rows = this.#database.all<{ record: string }>(
      'SELECT DISTINCT record FROM claims WHERE record NOT IN (SELECT id FROM records) AND record <> ?',
      NO_RECORD,
    );
    if (rows.length === 0) return;
    this.#suspects = new Set(rows.map(({ record }) => record));
    const suspects = this.#suspects;
    const open = await openWrites();
    if (open === undefined) return;
    await this.#database.commit(() => {
      for (const record of suspects) {
        // A range tombstone may have arrived in place of the record.
        const hasNoRecord = this.#log.stateOf(record) === 'unknown' || this.#log.isFreed(record);
        if (hasNoRecord && !open.includes(record)) this.#dropRecord(record);
      }
    });
  }

  /** Finishes interrupted removals, and keeps every other file that the index does not know. Returns whether there was such a file. */
  async adoptStrayFiles(): Promise<boolean> {
    const database = this.#database;
    const { disk } = this.#env;
    for (const { chunk } of database.all<{ chunk: string }>('SELECT chunk FROM removals'))
      this.#removeIfUnclaimed(chunk);
    const isStray = (chunk: string): boolean =>
      !this.holds(chunk) && database.get('SELECT 1 FROM removals WHERE chunk = ?', chunk) === undefined;
    const strays: string[] = [];
    for await (const chunk of disk.list()) if (/^[0-9a-f]{32}$/.test(chunk) && isStray(chunk)) strays.push(chunk);
    let hasAdopted = false;
    await forEachLimited(strays, FILES_AT_ONCE, (chunk) =>
      this.#files.run(chunk, async () => {
        const size = await disk.sizeOf(chunk);
        if (
          size !== undefined &&
          (await database.commit(() => isStray(chunk) && this.#addClaim([NO_RECORD, chunk], size)))
        )
          hasAdopted = true;
      }),
    );
    return hasAdopted;
  }

  /**
   * Deletes the chunk files that no known record uses, and returns the bytes freed. Call it only at a person's request.
   */
  async freeUnreferenced(): Promise<number> {
    const before = this.#unreferencedBytes;
    await this.#database.commit(() => this.keepsAll || this.#dropRecord(NO_RECORD));
    return before - this.#unreferencedBytes;
  }

  #isIntact(chunk: string, data: Uint8Array): boolean {
    const { keys } = this.#log;
    return keys === undefined || keys.lacksKeys ? hasValidChecksum(data) : keys.openChunk(chunk, [data]) !== undefined;
  }

  #hasReserve(bytes: number): boolean {
    const { totalBytes, freeBytes } = this.#env.disk.space();
    const reserve = reserveOf(totalBytes);
    const room = (this.#env.policy().capacityBytes ?? Number.POSITIVE_INFINITY) - this.#usedBytes;
    return (
      this.report().state !== 'read-only' &&
      Math.min(freeBytes - reserve * LAST_RESERVE, room + reserve) >= this.#reservedBytes + bytes
    );
  }

  #addClaim([record, chunk]: Claim, size: number): boolean {
    if (this.#log.isFreed(record)) return false;
    this.#suspects.delete(record);
    if (!this.holds(chunk))
      this.#database.whenDurable(() => {
        this.#usedBytes += size;
      });
    const isAdopted = record !== NO_RECORD && this.has([NO_RECORD, chunk]);
    const adoptedSize = isAdopted ? (this.#sizeOf(chunk) ?? size) : size;
    this.#database.run('INSERT OR IGNORE INTO claims VALUES (?, ?, ?)', chunk, record, size);
    if (record === NO_RECORD)
      this.#database.whenDurable(() => {
        this.#unreferencedBytes += size;
      });
    if (isAdopted) {
      this.#database.run('DELETE FROM claims WHERE chunk = ? AND record = ?', chunk, NO_RECORD);
      this.#database.whenDurable(() => {
        this.#unreferencedBytes -= adoptedSize;
        this.#usedBytes += size - adoptedSize;
      });
    }
    return true;
  }

  #dropRecord(record: string): void {
    for (const { chunk } of this.#database.all<{ chunk: string }>('SELECT chunk FROM claims WHERE record = ?', record))
      this.#dropClaim([record, chunk]);
  }

  #dropClaim([record, chunk]: Claim, fault?: 'damaged' | 'unreadable'): void {
    const size = this.#sizeOf(chunk);
    if (size === undefined || !this.has([record, chunk])) return;
    this.#database.run('DELETE FROM claims WHERE chunk = ? AND record = ?', chunk, record);
    if (record === NO_RECORD)
      this.#database.whenDurable(() => {
        this.#unreferencedBytes -= size;
      });
    if (this.holds(chunk)) return;
    this.#database.whenDurable(() => {
      this.#usedBytes -= size;
    });
    // A read error may pass, and this may be the only copy. Repair overwrites the file, or `adoptStrayFiles` finds it again.
    if (fault === 'unreadable') return;
    if (this.keepsAll && fault === undefined) this.#addClaim([NO_RECORD, chunk], size);
    else this.#scheduleRemoval(chunk);
  }

  #scheduleRemoval(chunk: string): void {
    this.#database.run('INSERT OR IGNORE INTO removals VALUES (?)', chunk);
    this.#database.whenDurable(() => this.#removeIfUnclaimed(chunk));
  }

  /**
   * Deletes a chunk's file unless it is claimed. The check runs inside a commit, because a power cut could bring back a
   * claim whose removal is not durable yet.
   */
  #removeIfUnclaimed(chunk: string): void {
    const database = this.#database;
    const remove = async (): Promise<void> => {
      if (!(await database.commit(() => this.holds(chunk)))) await this.#env.disk.remove(chunk);
      await database.commit(() => database.run('DELETE FROM removals WHERE chunk = ?', chunk));
    };
    this.#files.run(chunk, remove).catch((error: unknown) => this.#env.onError(error));
  }

  #sizeOf(chunk: string): number | undefined {
    return this.#database.get<{ size: number }>('SELECT size FROM claims WHERE chunk = ? LIMIT 1', chunk)?.size;
  }

  #today(): number {
    return Math.floor(this.#env.now() / DAY_MS);
  }

  #writtenToday(): number {
    return this.#written.day === this.#today() ? this.#written.bytes : 0;
  }
}

function reserveOf(totalBytes: number): number {
  return Math.min(totalBytes * LIMITS.reserveShare, LIMITS.reserveBytesMax);
}
