/** Decides when a node stops writing to its state folder, and when it resumes (P-14). */
import type { Fault } from '#core/errors/fault.ts';
import type { DiskCalls } from '#core/node/disk.ts';
import { backoffMs } from '#core/time/backoff.ts';
import type { Fullness } from '#mesh/consensus/lease/storage-watch.ts';
import type { Persist } from '#mesh/node/state/step.ts';
import { STATE_DISK_LIMITS as LIMITS } from './limits.ts';
import { DiskMonitor } from './disk-monitor.ts';
import { DeferredRecords, type DiskState, isWriteFault } from './disk-state.ts';

interface Options {
  readonly stateDirectory: string;
  readonly onDiskState?: (state: DiskState) => void;
}

interface Host {
  readonly isSoleVoter: () => boolean;
  readonly onFullness: (fullness: Fullness) => void;
  readonly pause: () => void;
  /** Opens the folder again and starts a new incarnation. */
  readonly resume: () => void;
}

export class DiskGuard {
  readonly deferred = new DeferredRecords();
  readonly #monitor: DiskMonitor;
  readonly #host: Host;
  readonly #listener: Options['onDiskState'];
  #state: DiskState = { mode: 'ok' };
  #fullness: Fullness = 'ample';
  #timer: NodeJS.Timeout | undefined;
  /** The number of recent attempts to resume writing. Each attempt doubles the wait for the next. */
  #attempts = 0;
  #attemptedAt = -Infinity;

  constructor({ stateDirectory, onDiskState }: Options, host: Host) {
    this.#monitor = new DiskMonitor(stateDirectory);
    this.#listener = onDiskState;
    this.#host = host;
  }

  /** The disk fault because of which the node is not writing; undefined while it writes normally. */
  get fault(): Fault | undefined {
    return 'fault' in this.#state ? this.#state.fault : undefined;
  }

  backing(calls: DiskCalls): DiskCalls {
    return this.#listener === undefined ? calls : this.#monitor.reserve.backing(calls);
  }

  survives(error: unknown): error is Fault {
    return this.#listener !== undefined && isWriteFault(error);
  }

  start(): void {
    this.#look();
    this.#timer = setInterval(() => this.#look(), LIMITS.diskLookMs).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Reports the disk's fullness again after a restart, because a new incarnation assumes that there is ample space. */
  onIncarnation(): void {
    this.#fullness = 'ample';
    if (this.fault === undefined) this.#look();
  }

  /** Keeps records that cannot be written, and pauses. False if the node must go offline instead. */
  defer(records: readonly Persist[], fault: Fault): boolean {
    if (!this.deferred.add(records)) return false;
    this.pause(fault);
    return true;
  }

  pause(fault: Fault): void {
    if (this.fault !== undefined) return;
    this.set({ mode: 'paused', fault });
    // The effects of the current step come first.
    queueMicrotask(this.#host.pause);
  }

  set(state: DiskState): void {
    const isNews = state.mode !== this.#state.mode;
    this.#state = state;
    if (isNews) this.#listener?.(state);
  }

  #look(): void {
    const { fullness, fault } = this.#monitor.look();
    if (this.fault !== undefined) return fault === undefined ? this.#maybeResume() : undefined;
    if (fault !== undefined && this.survives(fault)) return this.pause(fault);
    this.set({ mode: fullness === 'full' || this.#monitor.reserve.isSpent ? 'full' : 'ok' });
    // A sole voter has no successor, so it keeps leading while the reserve lasts.
    const told = fullness === 'full' && this.#listener !== undefined && this.#host.isSoleVoter() ? 'high' : fullness;
    if (told !== this.#fullness) {
      this.#fullness = told;
      this.#host.onFullness(this.#fullness);
    }
  }

  #maybeResume(): void {
    const waitedMs = performance.now() - this.#attemptedAt;
    if (waitedMs > 3 * LIMITS.diskRetryMsMax) this.#attempts = 0;
    // The first two attempts follow without a delay.
    const delayMs = backoffMs(this.#attempts, { firstMs: LIMITS.diskLookMs }) - 2 * LIMITS.diskLookMs;
    if (waitedMs < Math.min(LIMITS.diskRetryMsMax, delayMs) || !this.#monitor.isWritable()) return;
    this.#attempts += 1;
    this.#attemptedAt = performance.now();
    this.#host.resume();
  }
}
