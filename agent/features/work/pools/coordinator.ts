/** Runs all pools on the one node that holds the coordinator's lease. Nothing is acknowledged before it is in the journal. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import type { Leadership } from '#agent/platform/store/leader.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { didYouMean } from '#core/terminal/suggest.ts';
import type { PoolView } from './contract.ts';
import { errors, reusedIdFault } from './errors.ts';
import { bytesOf, hasOtherInput, inputDigestOf, type Job, jobKey, splitKey } from './job.ts';
import { Journal } from './journal.ts';
import type { JobState } from './job-states.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import type { Hello, JobStatus, Submission, WorkerMessage } from './messages.ts';
import { PoolWorker, type WorkerConnection } from './pool-worker.ts';
import { Pool } from './pool.ts';
import { deploymentsIn, isTemporary, problemsIn, problemsOf } from './records.ts';
import { Retention } from './retention.ts';

const TICK_MS = 500;
const RESTORED_PER_TURN = 2_000;
/** Workers get no more jobs while this many changes wait for the store. */
const BACKLOG_MAX = 20_000;

const now = (): number => systemClock.mono();

interface Selection {
  readonly pool: string;
  readonly ids?: readonly string[] | undefined;
  readonly dryRun: boolean;
}

/** A node's subscription to results. */
export interface Subscriber {
  readonly keys: Set<string>;
  send(key: string, status: JobStatus): void;
}

export interface WorkerSession {
  readonly worker: PoolWorker;
  receive(message: WorkerMessage): void;
  /**
   * Ends the session. After a clean exit the worker leaves the pool at once; otherwise it keeps its jobs until its
   * lease expires.
   */
  end(isClean: boolean): void;
}

export class Coordinator {
  readonly subscribers = new Set<Subscriber>();
  readonly #platform: Platform;
  readonly #leadership: Leadership;
  readonly #pools = new Map<string, Pool>();
  readonly #retention = new Retention();
  readonly #journal: Journal;
  readonly #stopped = new AbortController();
  #dispatchFrom = 0;
  #ticks = 0;
  #problems: readonly Problem[] = [];
  readonly #reportedHealth = new WeakMap<PoolWorker, string>();

  constructor(platform: Platform, leadership: Leadership) {
    this.#platform = platform;
    this.#leadership = leadership;
    this.#journal = new Journal(platform.store, leadership, {
      liveBytes: () => this.#retention.bytes,
      budget: () => this.#budget,
      committed: (jobs) => this.#onCommit(jobs),
      failed: (error) => this.#stopped.abort(error),
    });
  }

  /** Aborted when this coordinator has stopped. */
  get signal(): AbortSignal {
    return this.#stopped.signal;
  }

  async start(): Promise<void> {
    const jobs = await this.#journal.load();
    for (const [index, job] of jobs
      .toSorted((a, b) => (a.record.finishedAt ?? 0) - (b.record.finishedAt ?? 0))
      .entries()) {
      this.#retention.add(job, now());
      this.#open(job.record.pool).restore(job);
      if (index % RESTORED_PER_TURN === 0) await nextTurn();
    }
    this.#leadership.signal.throwIfAborted();
    if (jobs.some(({ ticket }) => ticket !== undefined)) this.#dispatchFrom = now() + LIMITS.reconnectMs;
    const timer = systemClock.every(TICK_MS, () => this.#tick()).unref();
    const lost = new Fault(errors.noPoolCoordinator, 'the coordinator has changed');
    this.#leadership.signal.addEventListener('abort', () => this.#stopped.abort(lost));
    this.signal.addEventListener('abort', () => {
      clearInterval(timer);
      this.#journal.close(lost);
      for (const pool of this.#pools.values()) for (const { connection } of pool.workers.values()) connection?.close();
    });
  }

  views(name?: string): PoolView[] {
    return (name === undefined ? [...this.#pools.values()] : [this.#find(name)])
      .map((pool) => pool.view())
      .sort((a, b) => a.name.localeCompare(b.name));
  }

  jobs(name: string, ids?: readonly string[]): readonly Job[] {
    const { jobs } = this.#find(name);
    if (ids === undefined) return [...jobs.values()].sort((a, b) => a.record.number - b.record.number);
    return [...new Set(ids)].flatMap((id) => jobs.get(id) ?? []);
  }

  async submit({
    pool: name,
    owner,
    options,
    jobs,
  }: Readonly<Omit<Submission, 'jobs'>> & { readonly jobs: readonly (readonly [string, string])[] }): Promise<null> {
    const pool = this.#open(name);
    const [reused] = this.compare(
      name,
      jobs.flatMap(([id, input]) => (pool.jobs.has(id) ? [[id, inputDigestOf(input)] as const] : [])),
    ).changed;
    if (reused !== undefined) throw reusedIdFault(name, reused);
    this.#requireRoom(jobs.flatMap(([id, input]) => (pool.jobs.has(id) ? [] : bytesOf({ id, input }))));
    for (const [id, input] of jobs) pool.add({ id, input, owner, options });
    await this.#journal.committed();
    return null;
  }

  /**
   * Compares input digests with the jobs that the pool already has. Returns how many have the same input, and the ids
   * of those with a different input.
   */
  compare(name: string, jobs: readonly (readonly [id: string, digest: string])[]): { same: number; changed: string[] } {
    const known = jobs.flatMap(([id, digest]) => {
      const job = this.#pools.get(name)?.jobs.get(id);
      return job === undefined ? [] : { id, isChanged: hasOtherInput(job.record, digest) };
    });
    const changed = known.filter(({ isChanged }) => isChanged).map(({ id }) => id);
    return { same: known.length - changed.length, changed };
  }

  async cancel(selection: Selection): Promise<{ readonly count: number }> {
    const jobs =
      selection.ids !== undefined && !this.#pools.has(selection.pool)
        ? []
        : this.#select(selection, ['waiting', 'running', 'parked']);
    if (!selection.dryRun) for (const job of jobs) this.#find(selection.pool).cancel(job);
    await this.#journal.committed();
    return { count: jobs.length };
  }

  async retry(selection: Selection): Promise<{ readonly count: number }> {
    const jobs = this.#select(selection, ['failed', 'parked']);
    this.#requireRoom(jobs.map(({ bytes }) => bytes));
    if (!selection.dryRun) for (const job of jobs) this.#find(selection.pool).retry(job);
    await this.#journal.committed();
    return { count: jobs.length };
  }

  drain(pool: string, wanted: string | undefined, dryRun: boolean): readonly string[] {
    const workers = [...this.#find(pool).workers.values()].filter(
      ({ name }) => wanted === undefined || name === wanted || name.startsWith(`${wanted}/`),
    );
    if (wanted !== undefined && workers.length === 0)
      throw new Fault(errors.poolNotFound, `pool ${pool} has no worker called '${wanted}'`);
    for (const worker of dryRun ? [] : workers) {
      worker.isDraining = true;
      worker.connection?.push('heartbeat');
    }
    return workers.map(({ name }) => name);
  }

  /** Sends the result of a job now, or when it is committed. */
  watch(subscriber: Subscriber, key: string): void {
    const [pool, id] = splitKey(key);
    const job = this.#pools.get(pool)?.jobs.get(id);
    if (job === undefined) subscriber.send(key, { id, state: 'unknown' });
    else if (job.isCommitted && job.ticket === undefined) this.#deliver(subscriber, job, job.status);
    else subscriber.keys.add(key);
  }

  connect(
    hello: Readonly<Omit<Hello, 'held'>> & { readonly held: readonly string[] },
    name: string,
    connection: WorkerConnection,
  ): WorkerSession {
    const pool = this.#open(hello.pool);
    const worker = pool.workers.get(hello.id) ?? new PoolWorker(hello.id, name, hello.concurrency);
    worker.connection?.close();
    worker.connection = connection;
    pool.connect(worker, hello.held);
    const receive = ({ reports, isDraining }: WorkerMessage): void => {
      if (worker.connection !== connection) return;
      worker.heardAt = now();
      worker.isDraining ||= isDraining;
      const accepted = pool.report(worker, reports);
      this.#journal.committed().then(
        () => accepted.forEach((recorded) => connection.push({ recorded })),
        () => undefined, // the worker reports again to the next coordinator
      );
      this.#reportHealth(pool);
      this.#dispatch(pool);
    };
    connection.push('heartbeat');
    receive({ reports: [], isDraining: hello.isDraining });
    const end = (isClean: boolean): void => {
      connection.close();
      if (worker.connection !== connection) return;
      if (isClean) pool.disconnect(worker);
      else worker.connection = undefined;
    };
    return { worker, receive, end };
  }

  #select({ pool, ids }: Selection, states: readonly JobState[]): readonly Job[] {
    return this.jobs(pool, ids).filter((job) => states.includes(job.record.outcome ?? job.state));
  }

  /**
   * The bytes that all jobs may take in the store. This is less than `retainedBytesMax` while other features use the
   * store's shared space.
   */
  get #budget(): number {
    return Math.max(LIMITS.retainedBytesMin, Math.min(LIMITS.retainedBytesMax, this.#platform.store.raw.budget()));
  }

  #requireRoom(sizes: readonly number[]): void {
    const bytes = sizes.reduce((sum, size) => sum + size, 0);
    const bytesMax = Math.floor((this.#budget / LIMITS.retainedBytesMax) * LIMITS.unfinishedBytesMax);
    if (bytes > 0 && !this.#retention.hasRoomFor(sizes.length, bytes, bytesMax))
      throw new Fault(
        errors.poolsFull,
        `the pools hold at most ${String(LIMITS.unfinishedMax)} unfinished jobs, of ${formatBytes(bytesMax)} together${bytesMax < LIMITS.unfinishedBytesMax ? ' while other data fills the replicated store' : ''}`,
      );
  }

  #find(name: string): Pool {
    const pool = this.#pools.get(name);
    if (pool !== undefined) return pool;
    throw new Fault(errors.poolNotFound, `no pool is called '${name}'${didYouMean(name, this.#pools.keys())}`);
  }

  #open(name: string): Pool {
    const known = this.#pools.get(name);
    if (known !== undefined) return known;
    const save = (job: Job, isNew: boolean): void => {
      if (!isNew) this.#retention.remove(job);
      this.#retention.add(job, now());
      this.#journal.save(job);
    };
    const pool = new Pool(name, { now, wall: systemClock.wall, save });
    this.#pools.set(name, pool);
    return pool;
  }

  #onCommit(jobs: readonly Job[]): void {
    for (const job of jobs) if (job.isCommitted && job.ticket === undefined) this.#publish(job, job.status);
    this.#expire();
    for (const pool of this.#pools.values()) this.#dispatch(pool);
  }

  #publish(job: Job, status: JobStatus): void {
    const key = jobKey(job.record.pool, job.id);
    for (const subscriber of this.subscribers) if (subscriber.keys.delete(key)) this.#deliver(subscriber, job, status);
  }

  #deliver(subscriber: Subscriber, job: Job, status: JobStatus): void {
    subscriber.send(jobKey(job.record.pool, job.id), status);
    this.#retention.noteDelivery(job);
  }

  #dispatch(pool: Pool): void {
    if (now() >= this.#dispatchFrom && this.#journal.backlog < BACKLOG_MAX) pool.dispatch(this.#journal.revision);
  }

  #expire(): void {
    const budget = this.#budget;
    for (const job of this.#retention.expired(
      now(),
      this.#journal.storedBytes > budget ? budget : LIMITS.retainedBytesMax,
    ))
      this.#delete(job);
  }

  #delete(job: Job): void {
    this.#retention.remove(job);
    this.#journal.forget(job);
    this.#pools.get(job.record.pool)?.delete(job);
  }

  #tick(): void {
    this.#ticks += 1;
    const isHeartbeat = this.#ticks % (LIMITS.heartbeatMs / TICK_MS) === 0;
    for (const pool of this.#pools.values()) {
      for (const worker of pool.workers.values()) {
        if (now() - worker.heardAt > LIMITS.workerLeaseMs)
          pool.disconnect(worker, `the worker was silent for ${formatDuration(LIMITS.workerLeaseMs)}`);
        else if (isHeartbeat) worker.connection?.push('heartbeat');
      }
      if (this.#isAbandoned(pool)) this.#drop(pool);
      else if (pool.jobs.size === 0 && pool.workers.size === 0) this.#pools.delete(pool.name);
      else this.#dispatch(pool);
    }
    this.#expire();
    this.#journal.flush();
    if (isHeartbeat) this.#publishProblems();
  }

  /**
   * Returns whether a temporary pool's `map` has ended, which is when its deployment is gone. A committed job is
   * required, because only then is this node sure to have seen the deployment.
   */
  #isAbandoned({ name, jobs }: Pool): boolean {
    if (!isTemporary(name) || deploymentsIn(this.#platform.store).local.get(name) !== undefined) return false;
    return [...jobs.values()].some(({ isCommitted }) => isCommitted);
  }

  #drop(pool: Pool): void {
    this.#pools.delete(pool.name);
    for (const worker of pool.workers.values()) {
      worker.leases.clear();
      pool.disconnect(worker);
    }
    for (const job of pool.jobs.values()) {
      this.#delete(job);
      this.#publish(job, { id: job.id, state: 'cancelled' });
    }
  }

  #reportHealth({ name: pool, workers }: Pool): void {
    for (const worker of workers.values()) {
      const { state, reason } = worker.health;
      if ((this.#reportedHealth.get(worker) ?? 'healthy') === state) continue;
      this.#reportedHealth.set(worker, state);
      const text = `worker ${worker.name} of pool ${pool} is ${state === 'probation' ? 'on probation' : state} (${reason ?? ''})`;
      this.#platform.node.record({
        code: 'POOL_WORKER_HEALTH',
        severity: 'notice',
        text,
        data: { pool, worker: worker.name, state },
      });
    }
  }

  /** Writes the pools' problems to the store when they change, so that `status` shows them on every node. */
  #publishProblems(): void {
    const problems = problemsOf(this.views());
    if (now() < this.#dispatchFrom + LIMITS.heartbeatMs || isDeepStrictEqual(problems, this.#problems)) return;
    this.#problems = problems;
    problemsIn(this.#platform.store)
      .put('', [...problems], { lease: this.#leadership.lease })
      .catch(() => {
        this.#problems = [];
      });
  }
}
