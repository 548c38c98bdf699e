/**
 * Keeps jobs in the replicated store as a log of compressed segments, so that one commit carries many jobs. Segments are deleted
 * oldest first, once their live jobs have newer records; a deleted job therefore needs no tombstone.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import * as z from 'zod';
import type { Leadership } from '#agent/platform/store/leader.ts';
import { pack, unpack } from '#agent/platform/codec/payload.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { Fault } from '#core/errors/fault.ts';
import { STORE_LIMITS } from '#mesh/store/limits.ts';
import type { Check, Write } from '#mesh/store/types.ts';
import { batchesOf } from './channel.ts';
import { errors } from './errors.ts';
import { bytesOf, Job, jobKey, type JobRecord, jobRecord } from './job.ts';
import { COORDINATOR_KEY } from './records.ts';

const PREFIX = 'trusted/journal/';
const SEGMENT_BYTES = STORE_LIMITS.valueBytesMax - 16;
/** The bytes counted for a segment's key and header. */
const SEGMENT_OVERHEAD_BYTES = 100;
/** The most bytes of changed jobs in one commit. Compaction copies up to twice as much in addition. */
const COMMIT_BYTES_MAX = 256 * 1024;
const GARBAGE_BYTES_MIN = 64 * 1024;
const DELETIONS_MAX = 500;
const INFLATED_BYTES_MAX = 16 * 1024 * 1024;

interface Segment {
  readonly key: string;
  readonly storedBytes: number;
  /** The size of all the segment's records, as the pools' limits count them. */
  readonly jobBytes: number;
  /** The jobs that have a record in this segment. Emptied when none of those records is live, to free memory. */
  jobs: readonly Job[];
  /** The number of jobs whose latest record is in this segment. */
  live: number;
}

interface Version {
  readonly job: Job;
  readonly record: JobRecord;
}

interface Listener {
  liveBytes(): number;
  /** Returns the journal's size in the store, in bytes, above which it is always compacted. */
  budget(): number;
  committed(jobs: readonly Job[]): void;
  /** Called when a commit has failed. Memory and store may now differ, so the coordinator must restart. */
  failed(error: unknown): void;
}

export class Journal {
  readonly #store: FeatureStore;
  readonly #fence: readonly Check[];
  readonly #listener: Listener;
  readonly #segments: Segment[] = [];
  readonly #changed = new Set<Job>();
  readonly #waiters: { readonly changes: number; readonly settled: PromiseWithResolvers<void> }[] = [];
  readonly #total = { storedBytes: 0, jobBytes: 0 };
  #changes = 0;
  #committedChanges = 0;
  #sequence = 0;
  #isWriting = false;
  #failure: Error | undefined;
  /** The store's revision after the last commit. */
  revision: number;

  constructor(store: FeatureStore, leadership: Leadership, listener: Listener) {
    this.#store = store;
    this.#fence = [leadership.fence, { kind: 'created', key: COORDINATOR_KEY, equals: leadership.token }];
    this.#listener = listener;
    this.revision = leadership.token;
  }

  get storedBytes(): number {
    return this.#total.storedBytes;
  }

  /** The number of changed jobs that wait for a commit. */
  get backlog(): number {
    return this.#changed.size;
  }

  /**
   * Loads every job from the store, newest segment first, so that replaced records are skipped. Yields to the event
   * loop often, because the coordinator's lease must be renewed meanwhile.
   */
  async load(): Promise<readonly Job[]> {
    const { entries } = await this.#store.at(PREFIX, z.instanceof(Uint8Array)).list('');
    const seen = new Map<string, Set<string>>();
    const isLatest = ({ pool, id }: JobRecord): boolean => {
      const ids = seen.get(pool) ?? new Set<string>();
      seen.set(pool, ids);
      return ids.size < ids.add(id).size;
    };
    const segments: Segment[] = [];
    for (const { key, value } of entries.toReversed()) {
      const records = decode(value);
      const jobs = records.filter(isLatest).map((record) => new Job(validate(jobRecord, record)));
      for (const [index, job] of jobs.entries()) {
        share(job.record, jobs[index - 1]?.record ?? job.record);
        job.isCommitted = true;
      }
      segments.push(segmentOf(key, value, records, jobs));
      await nextTurn();
    }
    for (const segment of segments.toReversed()) this.#append(segment);
    this.#sequence = Number.parseInt(entries.at(-1)?.key ?? '0', 36);
    return this.#segments.flatMap(({ jobs }) => jobs);
  }

  save(job: Job): void {
    job.isCommitted = false;
    if (!this.#changed.has(job)) this.#changes += 1;
    this.#changed.add(job);
    this.flush();
  }

  forget(job: Job): void {
    leaveSegment(job);
    job.segment = undefined;
  }

  /** Resolves when every change made so far is durable. */
  committed(): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (this.#committedChanges === this.#changes) return Promise.resolve();
    if (this.#waiters.at(-1)?.changes !== this.#changes)
      this.#waiters.push({ changes: this.#changes, settled: Promise.withResolvers() });
    return this.#waiters.at(-1)?.settled.promise ?? Promise.resolve();
  }

  /** Writes changes and deletes unused segments, in the background. */
  flush(): void {
    if (this.#isWriting || !this.#hasWork()) return;
    this.#isWriting = true;
    this.#writeAll().catch((error: unknown) => {
      this.close(error as Error);
      this.#listener.failed(error);
    });
  }

  close(reason: Error): void {
    this.#failure ??= reason;
    for (const { settled } of this.#waiters.splice(0)) settled.reject(reason);
  }

  #hasWork(): boolean {
    return this.#failure === undefined && (this.#changed.size > 0 || this.#segments[0]?.live === 0);
  }

  async #writeAll(): Promise<void> {
    for (await nextTurn(); this.#hasWork(); await nextTurn()) await this.#commit();
    this.#isWriting = false;
  }

  async #commit(): Promise<void> {
    const changed: Job[] = [];
    let bytes = 0;
    for (const job of this.#changed) {
      if (bytes >= COMMIT_BYTES_MAX) break;
      this.#changed.delete(job);
      changed.push(job);
      bytes += job.bytes;
    }
    const deletions = this.#takeUnused().map(({ key }): Write<Uint8Array> => ({ kind: 'delete', key: PREFIX + key }));
    const versions = [
      ...changed.map((job) => ({ job, record: job.record })),
      ...this.#toCompact(2 * bytes + GARBAGE_BYTES_MIN, new Set(changed)),
    ];
    const written = [...batchesOf(versions, ({ record }) => bytesOf(record))].flatMap((batch) => this.#encode(batch));
    const puts = written.map(({ segment, value }): Write<Uint8Array> => ({
      kind: 'put',
      key: PREFIX + segment.key,
      value,
    }));
    const transactions = [[...deletions, ...puts.slice(0, 1)], ...puts.slice(1).map((put) => [put])];
    for (const { succeeded, revision } of await Promise.all(
      transactions.map((writes) => this.#store.transact({ checks: this.#fence, writes })),
    )) {
      if (!succeeded) throw new Fault(errors.noPoolCoordinator, 'the coordinator has lost its lease');
      this.revision = revision;
    }
    for (const { segment } of written) this.#append(segment);
    for (const job of changed) job.isCommitted = !this.#changed.has(job);
    this.#committedChanges += changed.length;
    this.#listener.committed(changed);
    while ((this.#waiters[0]?.changes ?? Infinity) <= this.#committedChanges) this.#waiters.shift()?.settled.resolve();
  }

  #takeUnused(): readonly Segment[] {
    const used = this.#segments.findIndex(({ live }) => live > 0);
    const unused = this.#segments.splice(0, Math.min(DELETIONS_MAX, used === -1 ? Infinity : used));
    for (const segment of unused) this.#count(segment, -1);
    return unused;
  }

  /**
   * Returns the live records of the oldest segments for rewriting, if the log is mostly garbage or over its budget.
   * They are copied as stored, because a job that waits for a later commit can be far larger in memory.
   */
  #toCompact(bytesMax: number, changed: ReadonlySet<Job>): readonly Version[] {
    const { storedBytes, jobBytes } = this.#total;
    if (storedBytes <= this.#listener.budget() && jobBytes <= 2 * this.#listener.liveBytes() + GARBAGE_BYTES_MIN)
      return [];
    const versions: Version[] = [];
    let bytes = 0;
    for (const segment of this.#segments.slice(0, DELETIONS_MAX)) {
      if (bytes >= bytesMax) break;
      bytes += segment.jobBytes;
      const live = new Map(
        segment.jobs
          .filter((job) => job.segment === segment && !changed.has(job))
          .map((job) => [jobKey(job.record.pool, job.id), job]),
      );
      for (const record of live.size === 0
        ? []
        : decode(this.#store.local.get(PREFIX + segment.key)?.value as Uint8Array)) {
        const job = live.get(jobKey(record.pool, record.id));
        if (job !== undefined) versions.push({ job, record });
      }
    }
    return versions;
  }

  #encode(versions: readonly Version[]): readonly { readonly segment: Segment; readonly value: Uint8Array }[] {
    const records = versions.map(({ record }) => record);
    const value = deflateRawSync(pack(records), { level: 1 });
    if (value.length > SEGMENT_BYTES && versions.length > 1) {
      const half = versions.length >> 1;
      return [...this.#encode(versions.slice(0, half)), ...this.#encode(versions.slice(half))];
    }
    this.#sequence += 1;
    const jobs = versions.map(({ job }) => job);
    return [{ segment: segmentOf(this.#sequence.toString(36).padStart(8, '0'), value, records, jobs), value }];
  }

  #append(segment: Segment): void {
    for (const job of segment.jobs) {
      if (job.segment === undefined) continue;
      leaveSegment(job);
      job.segment = segment;
      segment.live += 1;
    }
    this.#segments.push(segment);
    this.#count(segment, 1);
  }

  #count({ storedBytes, jobBytes }: Segment, sign: 1 | -1): void {
    this.#total.storedBytes += sign * storedBytes;
    this.#total.jobBytes += sign * jobBytes;
  }
}

function decode(value: Uint8Array): readonly JobRecord[] {
  return unpack(inflateRawSync(value, { maxOutputLength: INFLATED_BYTES_MAX })) as readonly JobRecord[];
}

function segmentOf(key: string, value: Uint8Array, records: readonly JobRecord[], jobs: readonly Job[]): Segment {
  const jobBytes = records.reduce((sum, record) => sum + bytesOf(record), SEGMENT_OVERHEAD_BYTES);
  return { key, storedBytes: value.length + SEGMENT_OVERHEAD_BYTES, jobBytes, jobs, live: 0 };
}

/**
 * Removes a job from its segment's live count, and drops the segment's list of jobs at zero. Otherwise a deleted job
 * would stay in memory until its segment is deleted.
 */
function leaveSegment({ segment }: Job): void {
  if (segment == null) return;
  segment.live -= 1;
  if (segment.live === 0) segment.jobs = [];
}

/** Makes a record reuse the strings and options of another record where they are equal, to save memory. */
function share(record: JobRecord, { pool, owner, worker, options }: JobRecord): void {
  if (record.pool === pool) record.pool = pool;
  if (record.owner === owner) record.owner = owner;
  if (worker !== undefined && record.worker === worker) record.worker = worker;
  const { priority, retries, timeoutMs } = record.options;
  if (priority === options.priority && retries === options.retries && timeoutMs === options.timeoutMs)
    record.options = options;
}
