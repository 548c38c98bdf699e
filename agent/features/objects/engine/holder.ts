/** The chunks on this node. A chunk is kept while a record claims it, even a record that has not arrived yet. */
import { KeyedLock } from './concurrency.ts';
import type { Database } from './database.ts';
import type { Environment } from './environment.ts';
import { OBJECT_LIMITS as LIMITS } from './limits.ts';
import { type Claim, lengthOf, type Pieces, type Report } from './protocol.ts';
import type { RecordLog } from './record-log.ts';
import { hasValidChecksum } from './store-key.ts';

const DAY_MS = 86_400_000;
/** After a failed write, the disk counts as read-only for this long. */
const FAILURE_MS = 30_000;

export class Holder {
  readonly #env: Environment;
  readonly #database: Database;
  readonly #log: RecordLog;
  readonly #files = new KeyedLock();
  /** Claims that are being released. */
  readonly #leaving = new Set<string>();
  /** During a search for abandoned writes: those that have not claimed anything since it began. */
  #suspects = new Set<string>();
  #usedBytes: number;
  /** Bytes that are being written. */
  #reservedBytes = 0;
  #written: { day: number; bytes: number };
  #damage: { count: number; at: number | null };

  constructor(env: Environment, database: Database, log: RecordLog) {
    this.#env = env;
    this.#database = database;
    this.#log = log;
    this.#usedBytes = database.get<{ bytes: number }>('SELECT total(size) AS bytes FROM (SELECT size FROM claims GROUP BY chunk)')?.bytes ?? 0;
    this.#written = database.readState('written') ?? { day: 0, bytes: 0 };
    this.#damage = database.readState('damage') ?? { count: 0, at: null };
    log.onPurge.add((record) => this.#dropRecord(record));
  }

  report(): Omit<Report, 'epoch' | 'hasKey'> {
    const { disk } = this.#env;
    const { totalBytes, freeBytes, isReadOnly } = disk.space();
    const { capacityBytes, dailyBytesMax, chunkBytes } = this.#env.policy();
    const reserve = Math.min(totalBytes * LIMITS.reserveShare, LIMITS.reserveBytesMax);
    const room = (capacityBytes ?? Number.POSITIVE_INFINITY) - this.#usedBytes;
    const writtenTodayBytes = this.#writtenToday();
    const needed = this.#reservedBytes + 2 * chunkBytes;
    const state = (): Report['state'] => {
      if (isReadOnly || this.#env.now() - this.#database.failedAt < FAILURE_MS) return 'read-only';
      if (freeBytes < reserve / 2 || room < 0) return 'overfull';
      if (Math.min(freeBytes - reserve, room) < needed) return 'full';
      return dailyBytesMax !== null && writtenTodayBytes + needed > dailyBytesMax ? 'budget' : 'ok';
    };
    return {
      state: state(),
      disk: disk.description,
      capacityBytes: Math.min(capacityBytes ?? totalBytes, totalBytes),
      freeBytes: Math.max(0, Math.floor(Math.min(freeBytes - reserve, room))),
      usedBytes: this.#usedBytes,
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

  /** Resolves to true when chunk and claim are durable, and to false if the disk does not take them. */
  put([record, chunk]: Claim, data: Pieces): Promise<boolean> {
    return this.#files.run(chunk, async () => {
      const size = lengthOf(data);
      const existing = this.holds(chunk) ? await this.#env.disk.read(chunk) : undefined;
      const written = existing !== undefined && Buffer.concat(data).equals(existing) ? 0 : size;
      if (written > 0 && this.report().state !== 'ok') return false;
      this.#reservedBytes += written;
      try {
        if (written > 0) await this.#env.disk.write(chunk, data);
        this.#written = { day: this.#today(), bytes: this.#writtenToday() + written };
        await this.#database.commit(() => {
          this.#database.writeState('written', this.#written);
          if (!this.#addClaim([record, chunk], size)) this.#database.whenDurable(() => this.#removeIfUnclaimed(chunk));
        });
        return true;
      } catch (error) {
        this.#database.failedAt = this.#env.now();
        this.#env.onError(error);
        this.#removeIfUnclaimed(chunk);
        return false;
      } finally {
        this.#reservedBytes -= written;
      }
    });
  }

  /** The caller verifies the data. */
  async get(chunk: string): Promise<Uint8Array | undefined> {
    if (!this.holds(chunk)) return undefined;
    const data = await this.#env.disk.read(chunk);
    if (data === undefined) await this.verify(chunk);
    return data;
  }

  claim(claims: readonly Claim[]): Promise<boolean[]> {
    return this.#database.commit(() =>
      claims.map((claim) => {
        const size = this.#sizeOf(claim[1]);
        return size !== undefined && this.#addClaim(claim, size);
      }),
    );
  }

  async confirm(claims: readonly Claim[]): Promise<boolean[]> {
    for (const claim of claims) if (this.has(claim)) await this.verify(claim[1]);
    return this.#database.commit(() => claims.map((claim) => this.has(claim) && !this.#leaving.has(claim.join())));
  }

  /** A claim is marked before the keepers are asked, so two holders can never each release it in reliance on the other. */
  async release(claims: readonly Claim[], confirmed: () => Promise<readonly boolean[]>): Promise<boolean[]> {
    const marked = claims.map((claim) => !this.#leaving.has(claim.join()) && this.#leaving.add(claim.join()).size > 0);
    try {
      const released = (await confirmed()).map((isConfirmed, index) => isConfirmed && marked[index] === true);
      await this.#database.commit(() => claims.forEach((claim, index) => released[index] === true && this.#dropClaim(claim)));
      return released;
    } finally {
      for (const [index, claim] of claims.entries()) if (marked[index] === true) this.#leaving.delete(claim.join());
    }
  }

  /** Drops a damaged copy, which repair then replaces. Without the key, only `isRejected` reveals a copy that was altered on purpose. */
  verify(chunk: string, isRejected = false): Promise<boolean> {
    return this.#files.run(chunk, async () => {
      if (!this.holds(chunk)) return false;
      const data = await this.#env.disk.read(chunk);
      const { key } = this.#log;
      if (data !== undefined && (key === undefined ? !isRejected && hasValidChecksum(data) : key.openChunk(chunk, [data]) !== undefined)) return true;
      await this.#database.commit(() => {
        for (const { record } of this.#database.all<{ record: string }>('SELECT record FROM claims WHERE chunk = ?', chunk)) this.#dropClaim([record, chunk]);
        this.countDamage();
      });
      return false;
    });
  }

  /** Only inside a commit. */
  countDamage(): void {
    const now = this.#env.now();
    const isNews = now - (this.#damage.at ?? Number.NEGATIVE_INFINITY) > DAY_MS;
    if (isNews) this.#env.notify('OBJECT_DAMAGED', `stored data on ${this.#env.disk.description} was damaged; it is restored from other nodes`);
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
    const rows = this.#database.all<{ record: string }>('SELECT DISTINCT record FROM claims WHERE record NOT IN (SELECT id FROM records)');
    if (rows.length === 0) return;
    const suspects = (this.#suspects = new Set(rows.map(({ record }) => record)));
    const open = await openWrites();
    if (open === undefined) return;
    await this.#database.commit(() => {
      for (const record of suspects) if (!open.includes(record) && this.#log.stateOf(record) === 'unknown') this.#dropRecord(record);
    });
  }

  /** A crash can leave a file without a claim. */
  async removeStrayFiles(): Promise<void> {
    for await (const chunk of this.#env.disk.list()) if (!this.holds(chunk)) this.#removeIfUnclaimed(chunk);
  }

  #addClaim([record, chunk]: Claim, size: number): boolean {
    if (this.#log.stateOf(record) === 'purged') return false;
    this.#suspects.delete(record);
    if (!this.holds(chunk)) this.#database.whenDurable(() => (this.#usedBytes += size));
    this.#database.run('INSERT OR IGNORE INTO claims VALUES (?, ?, ?)', chunk, record, size);
    return true;
  }

  #dropRecord(record: string): void {
    for (const { chunk } of this.#database.all<{ chunk: string }>('SELECT chunk FROM claims WHERE record = ?', record)) this.#dropClaim([record, chunk]);
  }

  #dropClaim([record, chunk]: Claim): void {
    const size = this.#sizeOf(chunk);
    this.#database.run('DELETE FROM claims WHERE chunk = ? AND record = ?', chunk, record);
    if (size === undefined || this.holds(chunk)) return;
    this.#database.whenDurable(() => {
      this.#usedBytes -= size;
      this.#removeIfUnclaimed(chunk);
    });
  }

  /** Asks inside a commit, because a power cut could bring back a claim whose removal is not durable yet. */
  #removeIfUnclaimed(chunk: string): void {
    const remove = async (): Promise<void> => {
      if (!(await this.#database.commit(() => this.holds(chunk)))) await this.#env.disk.remove(chunk);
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
