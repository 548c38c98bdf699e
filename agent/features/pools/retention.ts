/** Counts the bytes of all jobs, and decides which results are deleted. Pure. */
import { bytesOf, type Job } from './job.ts';
import { POOL_LIMITS as LIMITS } from './limits.ts';

interface Group {
  /** Oldest first. */
  readonly jobs: Set<Job>;
  readonly keptMs: number;
  bytes: number;
}

export class Retention {
  readonly #results: Group = { jobs: new Set(), keptMs: LIMITS.resultMsMax, bytes: 0 };
  /** Failed and parked jobs. A flood of successes does not push them out. */
  readonly #failed: Group = { jobs: new Set(), keptMs: LIMITS.failedMsMax, bytes: 0 };
  #unfinishedBytes = 0;
  #unfinished = 0;

  get bytes(): number {
    return this.#unfinishedBytes + this.#results.bytes + this.#failed.bytes;
  }

  hasRoomFor(count: number, bytes: number): boolean {
    return this.#unfinished + count <= LIMITS.unfinishedMax && this.#unfinishedBytes + bytes <= LIMITS.unfinishedBytesMax;
  }

  add(job: Job): void {
    const { outcome } = job.record;
    job.bytes = bytesOf(job.record);
    if (outcome === undefined) {
      this.#unfinished += 1;
      this.#unfinishedBytes += job.bytes;
    } else {
      const group = outcome === 'failed' || outcome === 'parked' ? this.#failed : this.#results;
      group.jobs.add(job);
      group.bytes += job.bytes;
    }
  }

  remove(job: Job): void {
    if (this.#results.jobs.delete(job)) this.#results.bytes -= job.bytes;
    else if (this.#failed.jobs.delete(job)) this.#failed.bytes -= job.bytes;
    else {
      this.#unfinished -= 1;
      this.#unfinishedBytes -= job.bytes;
    }
  }

  #isFull(): boolean {
    return this.bytes > LIMITS.retainedBytesMax || this.#results.jobs.size + this.#failed.jobs.size > LIMITS.resultsMax;
  }

  /** The caller removes each job before it takes the next. */
  *expired(now: number): Generator<Job> {
    for (const group of [this.#failed, this.#results])
      for (const job of group.jobs) {
        const isOverShare = group === this.#results || group.bytes > this.#results.bytes;
        const isOld = now - (job.record.finishedAt ?? now) > group.keptMs;
        if (!job.isCommitted || !(isOld || (isOverShare && this.#isFull()))) break;
        yield job;
      }
  }
}
