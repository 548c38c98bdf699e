/** A worker's side of the protocol. It runs in `robonet worker start` and inside the agent. */
import { randomUUID } from 'node:crypto';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { isFault } from '#core/errors/fault.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { Channel } from './channel.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import type { CoordinatorMessage, Hello, Lease, Report, WorkerMessage } from './messages.ts';

const RECONNECT_MS = 250;

export type Result = Omit<Report, 'key' | 'ms'>;

export interface Execution {
  /** The outcome of the attempt. This promise never rejects. */
  readonly result: Promise<Result>;
  stop(why: 'timeout' | 'revoked'): void;
}

export interface Executor {
  start(lease: Lease): Execution;
  /** Called once when the worker ends. */
  close?(): Promise<void>;
}

export type Connect = (
  hello: Hello,
  upload: AsyncIterable<WorkerMessage>,
  signal: AbortSignal,
) => AsyncIterable<CoordinatorMessage>;

export type WorkerNotice =
  | { readonly kind: 'connected'; readonly name: string }
  | { readonly kind: 'disconnected' }
  | { readonly kind: 'draining' }
  | { readonly kind: 'revoked'; readonly job: string }
  | { readonly kind: 'failed'; readonly job: string; readonly reason: string };

interface WorkerOptions extends Pick<Hello, 'pool' | 'label' | 'concurrency'> {
  readonly connect: Connect;
  readonly executor: Executor;
  readonly notify?: (notice: WorkerNotice) => void;
}

interface Held {
  readonly lease: Lease;
  readonly receivedAt: number;
  execution?: Execution;
  /** The job's report, kept for resending until the coordinator has committed it. */
  report?: Report;
}

export class Worker {
  readonly #options: WorkerOptions;
  readonly #id = randomUUID().slice(-12);
  readonly #held = new Map<string, Held>();
  readonly #queued = new Set<Held>();
  readonly #running = new Set<Held>();
  #outbox: Channel<Report | 'heartbeat'> | undefined;
  #isDraining = false;
  #isConnected = false;
  #wasConnected = false;

  constructor(options: WorkerOptions) {
    this.#options = options;
  }

  /**
   * Takes and runs jobs until the worker has drained. Aborting `signal` stops the jobs at once. Rejects if the pool
   * refuses the worker.
   */
  async run(signal: AbortSignal): Promise<void> {
    const heartbeat = systemClock.every(LIMITS.heartbeatMs, () => this.#beat());
    try {
      while (!signal.aborted && !this.#isDone()) {
        await this.#connect(signal);
        if (!this.#isDone()) await systemClock.sleep(RECONNECT_MS, { signal }).catch(() => undefined); // stopped
      }
    } finally {
      clearInterval(heartbeat);
      this.#held.clear();
      this.#queued.clear();
      for (const { execution } of this.#running) execution?.stop('revoked');
      await this.#options.executor.close?.();
    }
  }

  drain(): void {
    if (this.#isDraining) return;
    this.#isDraining = true;
    this.#options.notify?.({ kind: 'draining' });
    this.#outbox?.push('heartbeat');
    this.#advance();
  }

  #isDone(): boolean {
    return this.#isDraining && this.#held.size === 0;
  }

  async #connect(stopped: AbortSignal): Promise<void> {
    const { pool, label, concurrency, connect, notify } = this.#options;
    this.#outbox = new Channel<Report | 'heartbeat'>((item) => (item === 'heartbeat' ? 0 : weightOf(item)));
    const outbox = this.#outbox;
    for (const { report } of this.#held.values()) if (report !== undefined) outbox.push(report);
    const hello = {
      pool,
      id: this.#id,
      label,
      concurrency,
      held: [...this.#held.keys()],
      isDraining: this.#isDraining,
    };
    const ended = new AbortController();
    const silence = systemClock.after(LIMITS.workerLeaseMs, () => ended.abort());
    try {
      for await (const message of connect(hello, this.#upload(outbox), AbortSignal.any([stopped, ended.signal]))) {
        silence.refresh();
        if (!this.#isConnected) notify?.({ kind: 'connected', name: message.name });
        this.#wasConnected = true;
        this.#isConnected = true;
        this.#receive(message);
      }
    } catch (error) {
      if (
        isFault(error) &&
        (error.code === ERROR_CODE.poolRequestRefused || (error.exit === EXIT.notPermitted && !this.#wasConnected))
      )
        throw error;
      if (this.#isConnected && !stopped.aborted && !this.#isDone()) notify?.({ kind: 'disconnected' });
      this.#isConnected = false;
    } finally {
      clearTimeout(silence);
      // The upload ends with an error, because a clean end would mean that the worker leaves the pool.
      outbox.close(new Error('the connection has ended'));
    }
  }

  async *#upload(outbox: Channel<Report | 'heartbeat'>): AsyncGenerator<WorkerMessage> {
    for await (const items of outbox)
      yield { reports: items.filter((item) => item !== 'heartbeat'), isDraining: this.#isDraining };
  }

  #receive({ leases, recorded, revoked, drain }: CoordinatorMessage): void {
    const receivedAt = systemClock.mono();
    for (const lease of leases) {
      const held = { lease, receivedAt };
      this.#held.set(lease.key, held);
      this.#queued.add(held);
    }
    for (const key of recorded) this.#held.delete(key);
    for (const key of revoked) {
      const held = this.#held.get(key);
      if (held === undefined) continue;
      this.#held.delete(key);
      this.#queued.delete(held);
      if (this.#running.has(held)) held.execution?.stop('revoked');
      if (held.execution !== undefined) this.#options.notify?.({ kind: 'revoked', job: held.lease.id });
    }
    if (drain) this.drain();
    this.#advance();
  }

  #advance(): void {
    for (const held of this.#queued) {
      if (this.#isDraining) this.#release(held);
      else if (this.#hasRoomFor(held.lease)) this.#start(held);
      else break;
    }
    if (this.#isDone()) this.#outbox?.close();
  }

  #hasRoomFor({ isExclusive = false }: Lease): boolean {
    if (this.#running.size === 1 && this.#running.values().next().value?.lease.isExclusive === true) return false;
    return this.#running.size < (isExclusive ? 1 : this.#options.concurrency);
  }

  #start(held: Held): void {
    const { key, id, timeoutMs } = held.lease;
    const startedAt = systemClock.mono();
    held.execution = this.#options.executor.start(held.lease);
    const execution = held.execution;
    let isLate = false;
    const timer = systemClock.after(timeoutMs, () => {
      isLate = true;
      execution.stop('timeout');
    });
    this.#queued.delete(held);
    this.#running.add(held);
    void execution.result.then((result) => {
      clearTimeout(timer);
      this.#running.delete(held);
      const checked = withinLimits(
        isLate
          ? { ...result, kind: 'failed', reason: `it did not finish within ${formatDuration(timeoutMs)}` }
          : result,
      );
      if (checked.reason !== undefined && this.#held.has(key))
        this.#options.notify?.({ kind: 'failed', job: id, reason: checked.reason });
      this.#report(held, { ...checked, key, ms: Math.round((systemClock.mono() - startedAt) * 100) / 100 });
      this.#advance();
    });
  }

  #release(held: Held): void {
    this.#queued.delete(held);
    this.#report(held, { key: held.lease.key, kind: 'released', ms: 0 });
  }

  #report(held: Held, report: Report): void {
    held.report = report;
    if (this.#held.has(report.key)) this.#outbox?.push(report);
  }

  #beat(): void {
    this.#outbox?.push('heartbeat');
    for (const held of this.#queued)
      if (held.lease.isExclusive !== true && systemClock.mono() - held.receivedAt > LIMITS.prefetchWaitMsMax)
        this.#release(held);
  }
}

function weightOf({ key, output = '', stderr = '', reason = '' }: Report): number {
  return key.length + output.length + stderr.length + reason.length;
}

export const OUTPUT_TOO_LARGE: Result = {
  kind: 'failed',
  reason: `its output is larger than ${formatBytes(LIMITS.outputBytesMax)}; write large results to a file or to \`robonet store\``,
};

function withinLimits(result: Result): Result {
  const { kind, output, stderr, reason } = result;
  if (output !== undefined && Buffer.byteLength(output) > LIMITS.outputBytesMax) return OUTPUT_TOO_LARGE;
  return {
    kind,
    output,
    stderr: stderr?.slice(-LIMITS.stderrCharactersMax),
    reason: reason?.slice(0, LIMITS.reasonCharactersMax),
  };
}
