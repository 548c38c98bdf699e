/** Counts the bytes of all jobs, and decides which results are deleted. Pure. Times are monotonic, so no wall clock expires a result. */
import { bytesOf, type Job } from './job.ts';
import { POOL_LIMITS as LIMITS } from './limits.ts';

interface Group {
  /** Oldest first, with the time at which this coordinator first held each. */
  readonly jobs: Map<Job, number>;
  readonly keptMs: number;
  bytes: number;
}

/** One owner's finished jobs. A flood of successes does not push out the failed and parked ones. */
type Share = readonly [results: Group, failed: Group];

export class Retention {
  readonly #shares = new Map<string, Share>();
  readonly #finished = { count: 0, bytes: 0 };
  readonly #unfinished = { count: 0, bytes: 0 };

  get bytes(): number {
    return this.#unfinished.bytes + this.#finished.bytes;
  }

  hasRoomFor(count: number, bytes: number, bytesMax: number): boolean {
    return this.#unfinished.count + count <= LIMITS.unfinishedMax && this.#unfinished.bytes + bytes <= bytesMax;
  }

  add(job: Job, now: number): void {
    const { outcome } = job.record;
    job.bytes = bytesOf(job.record);
    const total = outcome === undefined ? this.#unfinished : this.#finished;
    total.count += 1;
    total.bytes += job.bytes;
    if (outcome === undefined) return;
    const share = this.#shares.get(job.owner) ?? [newGroup(LIMITS.resultMsMax), newGroup(LIMITS.failedMsMax)];
    this.#shares.set(job.owner, share);
    const group = share[outcome === 'failed' || outcome === 'parked' ? 1 : 0];
    group.jobs.set(job, now);
    group.bytes += job.bytes;
  }

  remove(job: Job): void {
    const share = this.#shares.get(job.owner);
    const group = share?.find(({ jobs }) => jobs.delete(job));
    const total = group === undefined ? this.#unfinished : this.#finished;
    total.count -= 1;
    total.bytes -= job.bytes;
    if (group !== undefined) group.bytes -= job.bytes;
    if (share?.every(({ jobs }) => jobs.size === 0) === true) this.#shares.delete(job.owner);
  }

  /** The caller removes each job before it takes the next. Beyond a limit, the owner who uses the most of it gives way. */
  *expired(now: number, bytesMax: number = LIMITS.retainedBytesMax): Generator<Job> {
    for (const { jobs, keptMs } of [...this.#shares.values()].flat())
      for (const [job, since] of jobs) {
        if (!job.isCommitted || now - since <= keptMs) break;
        yield job;
      }
    while (this.#finished.count > 0 && (this.bytes > bytesMax || this.#finished.count > LIMITS.resultsMax)) {
      const sizeOf = ({ bytes, jobs }: Group): number => (this.bytes > bytesMax ? bytes : jobs.size);
      const totalOf = ([results, failed]: Share): number => sizeOf(results) + sizeOf(failed);
      const [results, failed] = [...this.#shares.values()].reduce((most, share) =>
        totalOf(share) > totalOf(most) ? share : most,
      );
      const [job] = (failed.bytes > results.bytes ? failed : results).jobs.keys();
      if (job?.isCommitted !== true) return;
      yield job;
    }
  }
}

function newGroup(keptMs: number): Group {
  return { jobs: new Map(), keptMs, bytes: 0 };
}
