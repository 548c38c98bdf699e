/** Long-lived root processes for the pool, which save starting a systemd unit and several processes for each change. */
import { Mutex } from 'async-mutex';
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { createInterface } from 'node:readline';
import { batched } from '#agent/platform/control/batched.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { type RootUnit, startRootUnit } from '#agent/platform/workloads/root-unit.ts';
import { releaseIfHandedOver } from '#core/node/block-pool.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { POOL } from './calls.ts';
import { JOURNAL_ARGUMENTS, PERL } from './journals.ts';
import { CHANGE_WATCH, RECEIVER } from './shell/scripts.ts';

const IDLE_MS = 3 * MINUTE;
const QUICK_MS = 2 * SECOND;
/** The number of the system call `fanotify_init` on x86-64 and on ARM64. */
const FANOTIFY_INIT = process.arch === 'x64' ? 300 : 262;

/**
 * A root process that responds to each request with one line. It ends at a failure, and when it has been idle for a
 * while.
 */
class Helper {
  isRunning = true;
  readonly #unit: RootUnit;
  readonly #lines: AsyncIterator<string>;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(unit: RootUnit) {
    this.#unit = unit;
    this.#lines = createInterface(unit.child.stdout)[Symbol.asyncIterator]();
    void unit.ended.then(() => {
      this.isRunning = false;
    });
  }

  async request(pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<string> {
    const { child, ended } = this.#unit;
    clearTimeout(this.#idleTimer);
    try {
      for await (const piece of pieces) {
        if (!this.isRunning) break;
        await new Promise((resolve) => child.stdin?.write(piece, resolve)); // the exit tells of a failure
        releaseIfHandedOver(piece);
      }
      const line = await this.#lines.next();
      if (line.done === true) throw (await ended) ?? new Error('a script was interrupted');
      this.#idleTimer = systemClock.after(IDLE_MS, () => void this.stop()).unref();
      return line.value;
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  async stop(): Promise<void> {
    this.isRunning = false;
    this.#unit.child.stdin?.end();
    await this.#unit.ended;
  }
}

interface Watcher {
  readonly helper: Helper;
  /** By subvolume, how many of the writes that this helper has counted are in a snapshot. */
  readonly saved: Map<string, number>;
}

interface Reading extends Pick<Watcher, 'saved'> {
  /** The btrfs transaction of the last change to an inode in the subvolume. A snapshot inherits this number. */
  readonly transaction: number;
  readonly writes: number;
  /** True if a journal beside a mounted file has changed since it was copied into the subvolume. */
  readonly hasNewerJournal: boolean;
}

export class PoolHelpers {
  /** The folder from which the pool was last mounted. */
  folder = '';
  #idleReceivers: Helper[] = [];
  readonly #startTimes = new Map<Promise<unknown>, number>();
  #watcher: Watcher | undefined;
  readonly #watcherQueue = new Mutex();
  /**
   * Reads a subvolume's change counters, in batches. If that fails, the caller compares with btrfs-progs instead, which
   * report what is wrong.
   */
  readonly #read = batched((paths: readonly string[]) =>
    this.#watcherQueue.runExclusive(() => this.timed(this.#readAll(paths))).catch(() => []),
  );

  /** Whether a call that is normally quick has waited for seconds. */
  get isWaiting(): boolean {
    return this.#startTimes.values().some((at) => systemClock.mono() - at > QUICK_MS);
  }

  /** Counts the call for `isWaiting`. */
  timed<Result>(call: Promise<Result>): Promise<Result> {
    this.#startTimes.set(call, systemClock.mono());
    return call.finally(() => this.#startTimes.delete(call));
  }

  async wasWritten(live: string, snapshot: string): Promise<boolean | undefined> {
    const [present, earlier] = await Promise.all([this.#read(live), this.#read(snapshot)]);
    if (present === undefined || earlier === undefined) return undefined;
    if (present.hasNewerJournal) return true;
    return present.transaction !== earlier.transaction || present.writes !== (present.saved.get(live) ?? 0);
  }

  /**
   * Reads a subvolume's count of writes. Call this before a snapshot, and call the returned function once the snapshot
   * exists.
   */
  async noteWrites(live: string): Promise<() => void> {
    const reading = this.#watcher?.helper.isRunning === true ? await this.#read(live) : undefined;
    return () => void reading?.saved.set(live, reading.writes);
  }

  /** Passes btrfs streams to a receiver process, which has no network and can write only to the copy's pool. */
  async receive(copy: string, input: AsyncIterable<Uint8Array>): Promise<void> {
    const pool = dirname(copy);
    this.#idleReceivers = this.#idleReceivers.filter(({ isRunning }) => isRunning);
    const idle = pool === POOL ? this.#idleReceivers.pop() : undefined;
    const receiver = idle ?? new Helper(await startRootUnit(['/bin/sh', '-euc', RECEIVER], pool));
    await receiver.request(framed(copy, input));
    if (pool === POOL) this.#idleReceivers.push(receiver);
    else await receiver.stop();
  }

  /**
   * Stops the idle helpers before the pool's mount changes, because a helper sees only the mount with which it started.
   */
  async stopIdle(): Promise<void> {
    await Promise.all(this.#idleReceivers.splice(0).map((receiver) => receiver.stop()));
    await this.#watcherQueue.runExclusive(async () => this.#watcher?.helper.stop());
  }

  async #readAll(paths: readonly string[]): Promise<readonly (Reading | undefined)[]> {
    if (this.#watcher?.helper.isRunning !== true) {
      if (!existsSync(PERL)) return [];
      const words = [...JOURNAL_ARGUMENTS, POOL, this.folder, String(FANOTIFY_INIT)];
      const unit = await startRootUnit([PERL, '-e', CHANGE_WATCH, ...words]);
      this.#watcher = { helper: new Helper(unit), saved: new Map() };
    }
    const { helper, saved } = this.#watcher;
    const response = await helper.request([lineOf(paths.join(' '))]);
    return response.split(' ').map((word) => {
      const [transaction, writes, journals = 0] = word.split(':').map(Number);
      if (transaction === undefined || writes === undefined) return undefined;
      return { transaction, writes, hasNewerJournal: journals > 0, saved };
    });
  }
}

const lineOf = (value: number | string): Uint8Array => Buffer.from(`${String(value)}\n`);

async function* framed(copy: string, input: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield lineOf(copy);
  for await (const block of input) if (block.length > 0) yield* [lineOf(block.length), block];
  yield lineOf(0);
}
