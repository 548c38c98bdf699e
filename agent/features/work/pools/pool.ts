/** One pool's jobs and workers: leases, fencing, retries and parking. Pure. */
import { JobQueue } from '#mesh/queue/queue.ts';
import type { PoolView } from './contract.ts';
import { inputDigestOf, Job, type JobRecord, type Outcome, splitKey } from './job.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import type { Failure, Report } from './messages.ts';
import { type PoolWorker, workerViews } from './pool-worker.ts';

/** The most waiting jobs that one dispatch skips, because they are uncommitted or wait for another worker. */
const SKIPPED_MAX = 256;

export interface PoolHost {
  /** Returns the monotonic time in milliseconds. */
  now(): number;
  /** Returns the milliseconds since 1970, for stored times. */
  wall(): number;
  /** Stores a job whose record is new or has changed. */
  save(job: Job, isNew: boolean): void;
}

export class Pool {
  readonly name: string;
  readonly jobs = new Map<string, Job>();
  readonly workers = new Map<string, PoolWorker>();
  readonly #queue = new JobQueue<Job>();
  readonly #finished: Record<Outcome, number> = { succeeded: 0, failed: 0, parked: 0, cancelled: 0 };
  readonly #host: PoolHost;
  #leases = 0;

  constructor(name: string, host: PoolHost) {
    this.name = name;
    this.#host = host;
  }

  get counts(): PoolView['jobs'] {
    const waiting = this.#queue.waitingCount;
    const running = Object.values(this.#finished).reduce((left, count) => left - count, this.jobs.size - waiting);
    return { waiting, running, ...this.#finished };
  }

  view(): PoolView {
    return { name: this.name, jobs: this.counts, workers: workerViews([...this.workers.values()], this.#host.now()) };
  }

  /** Adds a job from the journal. */
  restore(job: Job): void {
    const { outcome, number, turn, attempt } = job.record;
    this.jobs.set(job.id, job);
    if (outcome !== undefined) this.#finished[outcome] += 1;
    else {
      job.ticket = { job, number, turn, attempt, phase: 'waiting', node: null };
      this.#queue.restore(job.ticket);
    }
  }

  /** Adds and queues a new job. Does nothing if the pool already has a job with this id. */
  add({ id, input, owner, options }: Pick<JobRecord, 'id' | 'input' | 'owner' | 'options'>): void {
    if (this.jobs.has(id)) return;
    const job = new Job({ pool: this.name, id, owner, options, number: 0, turn: 0, attempt: 0, input });
    this.jobs.set(id, job);
    this.#enqueue(job);
    this.#host.save(job, true);
  }

  /** Deletes a finished job. */
  delete({ id, record }: Job): void {
    this.jobs.delete(id);
    if (record.outcome !== undefined) this.#finished[record.outcome] -= 1;
  }

  cancel(job: Job): void {
    const holder = this.workers.get(job.ticket?.node ?? '');
    if (holder?.leases.delete(leaseKey(job)) === true) holder.connection?.push({ revoked: leaseKey(job) });
    this.#finish(job, 'cancelled');
  }

  /** Queues a failed or parked job again, and resets its counts of errors and crashes. */
  retry(job: Job): void {
    const { record } = job;
    if (record.outcome !== undefined) this.#finished[record.outcome] -= 1;
    record.stderr = undefined;
    record.output = undefined;
    record.crashes = undefined;
    record.errors = undefined;
    record.finishedAt = undefined;
    record.outcome = undefined;
    this.#enqueue(job);
    this.#host.save(job, false);
  }

  /**
   * Adds a connecting worker. Confirms or revokes the leases that it holds, and requeues the jobs whose leases never
   * reached it.
   */
  connect(worker: PoolWorker, held: readonly string[]): void {
    this.workers.set(worker.id, worker);
    const keys = new Set(held);
    for (const [key, job] of worker.leases) if (!keys.has(key) && worker.leases.delete(key)) this.#requeue(job);
    for (const key of keys) {
      const job = this.jobs.get(splitKey(key)[1]);
      // Leases are not stored: a job that still waits for this attempt was leased by an earlier coordinator.
      if (job?.ticket?.phase === 'waiting' && leaseKey(job) === key) this.#lease(job, worker);
      else if (!worker.leases.has(key))
        worker.connection?.push(this.#isRecorded(worker, key) ? { recorded: key } : { revoked: key });
    }
  }

  /**
   * Removes a worker and takes back its jobs. `reason` is given if the worker was lost, which counts as a crash of the
   * jobs that it was running.
   */
  disconnect(worker: PoolWorker, reason?: string): void {
    this.workers.delete(worker.id);
    worker.connection?.close();
    worker.connection = undefined;
    for (const [index, job] of [...worker.leases.values()].entries()) {
      if (reason === undefined || index >= worker.concurrency) this.#requeue(job);
      else this.#fail(job, worker, { kind: 'crashed', reason });
    }
    worker.leases.clear();
  }

  /**
   * Applies a worker's reports, and returns the lease keys of those accepted. A report for a lease that the worker no
   * longer holds is ignored.
   */
  report(worker: PoolWorker, reports: readonly Report[]): readonly string[] {
    const now = this.#host.now();
    const peers = [...this.workers.values()].flatMap((other) =>
      other === worker || other.health.state !== 'healthy' ? [] : (other.health.meanMs ?? []),
    );
    const peersMs = peers.sort((a, b) => a - b)[peers.length >> 1] ?? null;
    return reports.flatMap(({ key, kind, ms, output, stderr, reason = '' }) => {
      const job = worker.leases.get(key);
      if (job === undefined) {
        worker.connection?.push(this.#isRecorded(worker, key) ? { recorded: key } : { revoked: key });
        return [];
      }
      worker.leases.delete(key);
      if (kind === 'released') {
        worker.health.onRelease();
        this.#requeue(job);
      } else if (kind === 'succeeded') {
        worker.health.onSuccess(ms, peersMs, now);
        for (const failure of job.record.failures ?? []) this.#blame(failure, worker, now);
        this.#finish(job, 'succeeded', output, stderr);
      } else {
        worker.health.onFailure(now);
        this.#fail(job, worker, { kind, reason }, output, stderr);
      }
      return key;
    });
  }

  /**
   * Leases waiting jobs to workers with free capacity. The fencing token `token` must be greater than at the previous
   * lease of any of these jobs.
   */
  dispatch(token: number): void {
    if (this.#queue.waitingCount === 0) return;
    const now = this.#host.now();
    const available = [...this.workers.values()].filter(({ isAvailable }) => isAvailable);
    const healthy = available.filter(({ health }) => health.state === 'healthy');
    // If no worker is healthy, all get their full concurrency, because withholding jobs would not help.
    const hasRoom = (worker: PoolWorker): boolean =>
      worker.leases.size < (healthy.length === 0 ? worker.concurrency : worker.health.capacity(now));
    let open = available.filter(hasRoom);
    const leased: [Job, PoolWorker][] = [];
    let skipped = 0;
    for (const { job } of this.#queue.waiting()) {
      if (open.length === 0 || skipped >= SKIPPED_MAX) break;
      const worker = job.isCommitted ? choose(job, open, healthy) : undefined;
      if (worker === undefined) skipped += 1;
      else {
        worker.leases.set(leaseKey(job), job);
        this.#leases += 1;
        worker.lastLease = this.#leases;
        leased.push([job, worker]);
        if (!hasRoom(worker)) open = open.filter((other) => other !== worker);
      }
    }
    for (const [job, worker] of leased) {
      const { id, input = 'null', errors = 0, crashes = 0, options } = job.record;
      const isExclusive = crashes === LIMITS.crashesMax - 1 ? true : undefined;
      this.#lease(job, worker);
      worker.connection?.push({
        key: leaseKey(job),
        id,
        input,
        attempt: errors + crashes + 1,
        token,
        timeoutMs: options.timeoutMs,
        isExclusive,
      });
    }
  }

  #isRecorded(worker: PoolWorker, key: string): boolean {
    const job = this.jobs.get(splitKey(key)[1]);
    return job?.state === 'succeeded' && job.record.worker === worker.name && leaseKey(job) === key;
  }

  #enqueue(job: Job): void {
    job.ticket = this.#queue.add(job, job.record.attempt + 1);
    const { number, turn, attempt } = job.ticket;
    Object.assign(job.record, { number, turn, attempt });
  }

  #lease(job: Job, worker: PoolWorker): void {
    if (job.ticket !== undefined) this.#queue.start(job.ticket, worker.id);
    worker.leases.set(leaseKey(job), job);
    job.record.worker = worker.name;
  }

  #requeue(job: Job): void {
    if (job.ticket === undefined) return;
    this.#queue.requeue(job.ticket);
    job.record.attempt = job.ticket.attempt;
    this.#host.save(job, false);
  }

  #fail(
    job: Job,
    worker: PoolWorker,
    failure: Pick<Failure, 'kind' | 'reason'>,
    output?: string,
    stderr?: string,
  ): void {
    const { record } = job;
    record.failures = [...(record.failures ?? []), { ...failure, worker: worker.name, at: this.#host.wall() }].slice(
      -LIMITS.failuresMax,
    );
    // A failure on an unhealthy worker must not use up the job's attempts while a healthy worker is available.
    const isTrial =
      worker.health.state !== 'healthy' &&
      [...this.workers.values()].some((other) => other.isAvailable && other.health.state === 'healthy');
    const counter = failure.kind === 'crashed' ? 'crashes' : 'errors';
    if (!isTrial) record[counter] = (record[counter] ?? 0) + 1;
    if ((record.crashes ?? 0) >= LIMITS.crashesMax) this.#finish(job, 'parked', output, stderr);
    else if ((record.errors ?? 0) > record.options.retries) this.#finish(job, 'failed', output, stderr);
    else this.#requeue(job);
  }

  #blame({ worker: name, reason, at }: Failure, completer: PoolWorker, now: number): void {
    for (const worker of this.workers.values())
      if (worker.name === name && worker !== completer)
        worker.health.onContradiction(completer.health, reason, now - (this.#host.wall() - at), now);
  }

  #finish(job: Job, outcome: Outcome, output?: string, stderr?: string): void {
    const { record } = job;
    if (job.ticket !== undefined) this.#queue.finish(job.ticket);
    if (record.outcome !== undefined) this.#finished[record.outcome] -= 1;
    this.#finished[outcome] += 1;
    job.ticket = undefined;
    if ((outcome === 'succeeded' || outcome === 'cancelled') && record.input !== undefined) {
      record.inputDigest = inputDigestOf(record.input);
      record.input = undefined;
    }
    Object.assign(record, { outcome, finishedAt: this.#host.wall(), output, stderr });
    this.#host.save(job, false);
  }
}

function leaseKey({ id, record }: Job): string {
  return `${String(record.attempt)}/${id}`;
}

/**
 * Picks the least loaded of the `open` workers for a job, or undefined if the job must wait. A job that has failed
 * waits for a healthy worker on which it has not failed, if there is one.
 */
function choose(
  { record: { failures } }: Job,
  open: readonly PoolWorker[],
  healthy: readonly PoolWorker[],
): PoolWorker | undefined {
  let candidates = open;
  if (failures !== undefined && healthy.length > 0) {
    const untried = healthy.filter(({ name }) => !failures.some(({ worker }) => worker === name));
    candidates = open.filter((worker) => (untried.length > 0 ? untried : healthy).includes(worker));
  }
  return candidates.reduce<PoolWorker | undefined>(
    (best, worker) => (best === undefined || worker.isBefore(best) ? worker : best),
    undefined,
  );
}
