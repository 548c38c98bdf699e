/** Submits jobs and waits for their results, from any node. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Platform } from '#agent/platform/feature.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { batchesOf, Channel } from './channel.ts';
import type { JobRequest, JobView, SubmitOptions } from './contract.ts';
import type { CoordinatorLink } from './coordinator-link.ts';
import { errors } from './errors.ts';
import { jobKey } from './job.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import { jobId, type JobStatus, submission, weightOf } from './messages.ts';
import { ResultWatcher } from './result-watcher.ts';

const ROOM_RETRY_MS = 250;
const IDS_PER_CALL = 200;

interface Batch {
  readonly jobs: [id: string, input: string][];
  readonly committed: Promise<void>;
}

export class PoolClient {
  readonly #platform: Platform;
  readonly #link: CoordinatorLink;
  readonly #watcher: ResultWatcher;
  /** The jobs submitted during this turn of the event loop, which are sent together. Keyed by pool and options. */
  readonly #batches = new Map<string, Batch>();

  constructor(platform: Platform, link: CoordinatorLink) {
    this.#platform = platform;
    this.#link = link;
    this.#watcher = new ResultWatcher(platform, link);
  }

  async submit(
    pool: string,
    requests: readonly JobRequest[],
    { owner = '', priority, retries, timeoutMs, signal }: SubmitOptions = {},
  ): Promise<void> {
    signal?.throwIfAborted();
    const jobs = requests.map(encodeJob);
    const key = JSON.stringify([pool, owner, priority, retries, timeoutMs]);
    let batch = this.#batches.get(key);
    if (batch === undefined) {
      const header = validate(submission, { pool, owner, options: { priority, retries, timeoutMs }, jobs: [] });
      const send = async (): Promise<void> => {
        this.#batches.delete(key);
        for (const part of batchesOf(header.jobs, ([id, input]) => id.length + input.length))
          await this.#link.call('pools.add-jobs', { ...header, jobs: part });
      };
      batch = { jobs: header.jobs, committed: nextTurn().then(send) };
      this.#batches.set(key, batch);
    }
    for (const job of jobs) batch.jobs.push(job);
    try {
      await abortable(batch.committed, signal);
    } catch (error) {
      if (!isFault(error, ERROR_CODE.poolRequestRefused) || batch.jobs.length === jobs.length) throw error;
      // The batch may have been refused for another caller's job, so this caller's jobs are sent again alone.
      const header = validate(submission, { pool, owner, options: { priority, retries, timeoutMs }, jobs: [] });
      for (const part of batchesOf(jobs, ([id, input]) => id.length + input.length))
        await this.#link.call('pools.add-jobs', { ...header, jobs: part });
    }
  }

  async wait(pool: string, id: string, signal?: AbortSignal): Promise<JobView> {
    const { promise, resolve } = Promise.withResolvers<JobStatus>();
    const stopped = signal === undefined ? [this.#platform.signal] : [this.#platform.signal, signal];
    this.#watcher.watch(jobKey(pool, id), resolve);
    try {
      return viewOf(await abortable(promise, AbortSignal.any(stopped)));
    } finally {
      this.#watcher.unwatch(jobKey(pool, id), resolve);
    }
  }

  async run(pool: string, job: JobRequest, options: SubmitOptions = {}): Promise<JobView> {
    for (;;) {
      await this.#submitWhenPossible(pool, [job], options, [ERROR_CODE.noPoolCoordinator, ERROR_CODE.poolsFull]);
      const result = await this.wait(pool, job.id, options.signal);
      // `unknown` means that the retention limit deleted the result before it was read, so the job is submitted again.
      if (result.state !== 'unknown') return result;
    }
  }

  /**
   * Submits jobs and yields one result for each, in the order of completion. Waits while the pools are full, but throws
   * if there is no quorum.
   */
  async *runAll(
    pool: string,
    requests: AsyncIterable<readonly JobRequest[]>,
    options: SubmitOptions & { readonly signal: AbortSignal },
  ): AsyncGenerator<JobView[]> {
    const { signal } = options;
    const results = new Channel<JobStatus>(weightOf);
    const pending = new Map<string, JobRequest>();
    let left = 1;
    let resume: (() => void) | undefined;
    const fail = (error: unknown): void => results.close(error);
    const countDown = (): void => {
      left -= 1;
      if (left === 0) results.close();
      if (left <= LIMITS.runWindow) resume?.();
    };
    const submit = async (jobs: readonly JobRequest[]): Promise<void> => {
      await this.#submitWhenPossible(pool, jobs, options, [ERROR_CODE.poolsFull]);
      for (const job of jobs) {
        pending.set(job.id, job);
        this.#watcher.watch(jobKey(pool, job.id), onResult);
      }
    };
    const onResult = (status: JobStatus): void => {
      const job = pending.get(status.id);
      if (status.state === 'unknown' && job !== undefined) return void submit([job]).catch(fail);
      pending.delete(status.id);
      results.push(status);
      countDown();
    };
    const submitAll = async (): Promise<void> => {
      for await (const jobs of requests) {
        left += jobs.length;
        await submit(jobs);
        if (left > LIMITS.runWindow)
          await new Promise<void>((resolve) => {
            resume = resolve;
          });
      }
    };
    signal.addEventListener('abort', () => fail(signal.reason));
    submitAll().then(countDown, fail);
    try {
      for await (const batch of results) yield batch.map(viewOf);
    } finally {
      for (const id of pending.keys()) this.#watcher.unwatch(jobKey(pool, id), onResult);
    }
  }

  async cancel(pool: string, ids: readonly string[]): Promise<number> {
    let count = 0;
    for (let at = 0; at < ids.length; at += IDS_PER_CALL)
      count += (await this.#link.call('pools.cancel-jobs', { pool, ids: ids.slice(at, at + IDS_PER_CALL) })).count;
    return count;
  }

  async #submitWhenPossible(
    pool: string,
    jobs: readonly JobRequest[],
    options: SubmitOptions,
    tolerated: readonly string[],
  ): Promise<void> {
    for (;;) {
      try {
        return await this.submit(pool, jobs, options);
      } catch (error) {
        if (
          !isFault(error) ||
          !tolerated.includes(error.code) ||
          error.retry === 'never' ||
          this.#platform.signal.aborted
        )
          throw error;
      }
      await systemClock.sleep(ROOM_RETRY_MS);
    }
  }
}

export function viewOf(status: JobStatus): JobView {
  const { input, output } = status;
  return {
    ...status,
    input: input === undefined ? undefined : JSON.parse(input),
    output: output === undefined ? undefined : JSON.parse(output),
  };
}

function encodeJob({ id, input = null }: JobRequest): [string, string] {
  const checked = jobId.safeParse(id);
  if (!checked.success)
    throw new Fault(errors.poolRequestRefused, `invalid job id: ${checked.error.issues[0]?.message ?? ''}`);
  const text = JSON.stringify(input);
  if (Buffer.byteLength(text) <= LIMITS.inputBytesMax) return [id, text];
  throw new Fault(
    errors.poolRequestRefused,
    `the input of job ${id} is larger than ${formatBytes(LIMITS.inputBytesMax)}`,
    {
      next: inTerminal('Put large data into `robonet store` and pass its name.'),
    },
  );
}

function abortable<Value>(promise: Promise<Value>, signal: AbortSignal | undefined): Promise<Value> {
  if (signal === undefined) return promise;
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason as Error);
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort);
    void promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}
