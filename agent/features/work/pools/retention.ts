/** Counts the bytes of all jobs, and decides which results are deleted. Pure. Times are monotonic, so no wall clock expires a result. */
import { bytesOf, type Job } from './job.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import { isTemporary } from './records.ts';

interface Group {
  /** The group's jobs, oldest first, each with the monotonic time at which this coordinator first held it. */
  readonly jobs: Map<Job, number>;
  readonly keptMs: number;
  bytes: number;
}

/**
 * One owner's finished jobs in one pool. Failed and parked jobs form their own group, so that many successes do not
 * evict them.
 */
type Share = readonly [results: Group, failed: Group];

export class Retention {
  /** The finished jobs, by owner and then by pool. No map or share in it is empty. */
  readonly #shares = new Map<string, Map<string, Share>>();
  /** Finished jobs whose only reader has been sent the result, oldest first. */
  readonly #delivered = new Set<Job>();
  readonly #finished = { count: 0, bytes: 0 };
  readonly #unfinished = { count: 0, bytes: 0 };

  get bytes(): number {
    return this.#unfinished.bytes + this.#finished.bytes;
  }

  hasRoomFor(count: number, bytes: number, bytesMax: number): boolean {
    return this.#unfinished.count + count <= LIMITS.unfinishedMax && this.#unfinished.bytes + bytes <= bytesMax;
  }

  add(job: Job, now: number): void {
    const { outcome, pool } = job.record;
    job.bytes = bytesOf(job.record);
    const total = outcome === undefined ? this.#unfinished : this.#finished;
    total.count += 1;
    total.bytes += job.bytes;
    if (outcome === undefined) return;
    const pools = this.#shares.get(job.owner) ?? new Map<string, Share>();
    const share = pools.get(pool) ?? [newGroup(LIMITS.resultMsMax), newGroup(LIMITS.failedMsMax)];
    this.#shares.set(job.owner, pools.set(pool, share));
    const group = share[outcome === 'failed' || outcome === 'parked' ? 1 : 0];
    group.jobs.set(job, now);
    group.bytes += job.bytes;
  }

  /**
   * Marks a job's result as delivered, so that it is deleted first. Applies only to temporary pools, whose results only
   * their `map` reads; results of other pools may be read again.
   */
  noteDelivery(job: Job): void {
    const { pool } = job.record;
    const share = this.#shares.get(job.owner)?.get(pool);
    const isRetained = share?.some(({ jobs }) => jobs.has(job)) === true;
    if (isRetained && isTemporary(pool)) this.#delivered.add(job);
  }

  remove(job: Job): void {
    this.#delivered.delete(job);
    const pools = this.#shares.get(job.owner);
    const share = pools?.get(job.record.pool);
    const group = share?.find(({ jobs }) => jobs.delete(job));
    const total = group === undefined ? this.#unfinished : this.#finished;
    total.count -= 1;
    total.bytes -= job.bytes;
    if (group !== undefined) group.bytes -= job.bytes;
    if (share?.every(({ jobs }) => jobs.size === 0) === true) pools?.delete(job.record.pool);
    if (pools?.size === 0) this.#shares.delete(job.owner);
  }

  /**
   * Yields the jobs to delete because of their age or a limit. The caller must remove each job before it takes the
   * next. Beyond a limit, delivered results come first.
   */
  *expired(now: number, bytesMax: number = LIMITS.retainedBytesMax): Generator<Job> {
    for (const { jobs, keptMs } of [...this.#shares.values()].flatMap((pools) => [...pools.values()].flat()))
      for (const [job, since] of jobs) {
        if (!job.isCommitted || now - since <= keptMs) break;
        yield job;
      }
    while (this.#finished.count > 0 && (this.bytes > bytesMax || this.#finished.count > LIMITS.resultsMax)) {
      const [delivered] = this.#delivered;
      const job = delivered ?? this.#oldestOfLargest(this.bytes > bytesMax);
      if (job?.isCommitted !== true) return;
      yield job;
    }
  }

  /**
   * Returns the oldest finished job from the largest pool of the owner who uses the most, so that more pools do not
   * give an owner more space.
   */
  #oldestOfLargest(isByBytes: boolean): Job | undefined {
    const sizeOf = (groups: readonly Group[]): number =>
      groups.reduce((sum, { bytes, jobs }) => sum + (isByBytes ? bytes : jobs.size), 0);
    const owners = Array.from(this.#shares.values(), (pools) => [...pools.values()]);
    const shares = largest(owners, (each) => sizeOf(each.flat()));
    const [results, failed] = largest(shares, sizeOf);
    const [job] = (failed.bytes > results.bytes ? failed : results).jobs.keys();
    return job;
  }
}

/** Returns the largest of `items`, which must not be empty. */
function largest<Item>(items: readonly Item[], sizeOf: (item: Item) => number): Item {
  return items.reduce((most, item) => (sizeOf(item) > sizeOf(most) ? item : most));
}

function newGroup(keptMs: number): Group {
  return { jobs: new Map(), keptMs, bytes: 0 };
}
