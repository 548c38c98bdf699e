/** Runs the schedules of this node. */
import { LONG_ROUNDS } from '#agent/platform/health/health.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { Fault, faultFromReport } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { MINUTE, type Millis } from '#core/time/time.ts';
import { isRemoteAddress } from './storage/address.ts';
import { errors } from './storage/errors.ts';
import { BACKUP_LIMITS as LIMITS } from './limits.ts';
import { keyOf, type Location, type Registry, type Schedule } from './registry.ts';
import { runWorker } from './start-worker.ts';
import type { WorkerEvent } from './worker-protocol.ts';
import { ageOf } from './report.ts';
import { ANY_NODE, secretOf } from './keys.ts';
import type { Secrets } from '#agent/features/security/secrets/contract.ts';

/** A smaller change of the clock is drift. */
const CLOCK_STEP_MS_MIN = MINUTE;

type RunFailure = Pick<Fault, 'message' | 'next'> & { readonly code?: string };

const unexplained = (message: string): RunFailure => ({ message, next: 'Check the node with `robonet doctor`.' });

interface Attempts {
  /** The schedule that they belong to. A changed one runs at once. */
  readonly signature: string;
  failures: number;
  /** Monotonic time, so a wrong date neither repeats nor skips a run. */
  nextAt: Millis;
  /** When the interval ends, in monotonic time. An earlier run is an extra one, and does not move it. */
  dueAt: Millis;
  /** Wall time less monotonic time at the last check. It changes when the clock is set. */
  clockOffset: Millis;
  /** `dueAt` was calculated from dates, because no run has begun since the agent started. */
  isDueByDate: boolean;
  stop: (() => void) | undefined;
  isRunning: boolean;
  /** The first retry is pending, by which the lease of a killed run on a remote target has expired. */
  awaitsLock?: boolean;
  hasReported: boolean;
  /** A person has asked for a run that has not been recorded yet. */
  isRequested: boolean;
  /** A person has asked for a drill that has not begun yet. */
  wantsDrill: boolean;
}

export class Scheduler {
  readonly #platform: Platform;
  readonly #registry: Registry;
  readonly #secrets: Secrets;
  readonly #attempts = new Map<string, Attempts>();

  constructor(platform: Platform, registry: Registry, secrets: Secrets) {
    this.#secrets = secrets;
    this.#platform = platform;
    this.#registry = registry;
  }

  /** The nodes that may run it. */
  runnersOf({ host, path }: Schedule): readonly string[] {
    return host === ANY_NODE ? this.#secrets.readers(secretOf(path)).toSorted() : [host];
  }

  /** The first of them that is online. If nodes disagree about that, the target's lock lets only one write. */
  runnerOf(schedule: Schedule): string | undefined {
    if (schedule.host !== ANY_NODE) return schedule.host;
    const able = this.#platform.members.online().filter(({ access }) => access?.rights.work !== false);
    return this.runnersOf(schedule).find((node) => able.some(({ aid }) => aid === node));
  }

  /** Starts what is due, and stops what is no longer allowed. */
  check(): void {
    const { members, clock, health } = this.#platform;
    const own = this.#registry
      .schedules()
      .filter(
        (schedule) => this.runnerOf(schedule) === members.self().aid && this.#registry.whyEnded(schedule) === null,
      );
    for (const [key, attempts] of this.#attempts) {
      if (own.some((schedule) => keyOf(schedule) === key && schedule.author.signature === attempts.signature)) continue;
      attempts.stop?.();
      if (!attempts.isRunning) this.#attempts.delete(key);
    }
    for (const schedule of own) {
      const attempts = this.#attempts.get(keyOf(schedule)) ?? this.#resume(schedule);
      this.#followClock(schedule, attempts);
      // A run could delete the generation that is being restored.
      if (this.#registry.isRestoringFrom(schedule.path)) continue;
      if (!attempts.isRunning && attempts.nextAt <= clock.now().mono)
        void health.loop('recording the result of a backup', LONG_ROUNDS).run(() => this.#run(schedule, attempts));
    }
  }

  ownSchedule(path: string): Schedule {
    const { aid: host, name } = this.#platform.members.self();
    const schedule = this.#registry.schedules().find((each) => this.runnerOf(each) === host && each.path === path);
    if (schedule === undefined)
      throw new Fault(errors['RN-BACKUP-004'], `no backup to ${path} is scheduled on ${name}`, {
        next: `Add --every 1d to schedule it. For a single run, leave out --on and run the command on ${name}.`,
      });
    const ended = this.#registry.whyEnded(schedule);
    if (ended !== null)
      throw new Fault('RN-MESH-131', `the backup may no longer run: ${ended}`, {
        next: 'Add --every to become its author.',
      });
    return schedule;
  }

  runNow(path: string, wantsDrill: boolean, isDryRun: boolean): { isRunning: boolean } {
    const schedule = this.ownSchedule(path);
    const attempts = this.#attempts.get(keyOf(schedule)) ?? this.#resume(schedule);
    if (isDryRun) return { isRunning: attempts.isRunning || attempts.awaitsLock === true };
    if (this.#registry.isRestoringFrom(path)) throw new Fault(errors['RN-BACKUP-003'], `a restore is reading ${path}`);
    Object.assign(attempts, { nextAt: 0, isRequested: true, wantsDrill: wantsDrill || attempts.wantsDrill });
    this.check();
    return { isRunning: true };
  }

  /** Whether the schedule alone started the current run, so that nobody reads its result. */
  isUnattended(where: Location): boolean {
    const attempts = this.#attempts.get(keyOf(where));
    return attempts !== undefined && attempts.isRunning && !attempts.isRequested;
  }

  /** The command has recorded its own result. */
  reported(where: Location): void {
    const attempts = this.#attempts.get(keyOf(where));
    if (attempts !== undefined) Object.assign(attempts, { hasReported: true, isRequested: false });
  }

  stop(): void {
    for (const { stop } of this.#attempts.values()) stop?.();
  }

  /** After a start of the agent, the date of the last good run is all there is to go by. */
  #resume(schedule: Schedule): Attempts {
    const { mono, wall } = this.#platform.clock.now();
    const { lastGood, lastFailure } = this.#registry.find(schedule) ?? {};
    const isProven = lastFailure === null && (lastGood?.at ?? 0) >= schedule.author.at;
    const nextAt = isProven ? mono + schedule.everyMs - ageOf(lastGood?.at, wall) : 0;
    const attempts = {
      signature: schedule.author.signature,
      failures: 0,
      nextAt,
      dueAt: nextAt,
      clockOffset: wall - mono,
      isDueByDate: true,
      stop: undefined,
      isRunning: false,
      hasReported: false,
      isRequested: false,
      wantsDrill: false,
    };
    this.#attempts.set(keyOf(schedule), attempts);
    return attempts;
  }

  /** A board without a real-time clock starts at the time of its shutdown, and learns later that a run is overdue. */
  #followClock(schedule: Schedule, attempts: Attempts): void {
    const { mono, wall } = this.#platform.clock.now();
    if (attempts.isRunning || Math.abs(wall - mono - attempts.clockOffset) < CLOCK_STEP_MS_MIN) return;
    attempts.clockOffset = wall - mono;
    const dueByDate = mono + schedule.everyMs - ageOf(this.#registry.find(schedule)?.lastGood?.at, wall);
    attempts.nextAt = Math.min(attempts.nextAt, dueByDate);
    if (attempts.isDueByDate) attempts.dueAt = Math.min(attempts.dueAt, dueByDate);
  }

  async #run(schedule: Schedule, attempts: Attempts): Promise<void> {
    const { clock, signal } = this.#platform;
    const startedAt = clock.now().mono;
    const isDue = startedAt >= attempts.dueAt;
    Object.assign(attempts, { isRunning: true, hasReported: false, isDueByDate: false, nextAt: Infinity });
    const cause = await this.#execute(schedule, attempts, isDue).catch((error: unknown) =>
      unexplained(messageOf(error)),
    );
    // A good run that could not be recorded, as without a quorum, is repeated so that `status` learns of it.
    attempts.failures = cause === undefined && attempts.hasReported ? 0 : attempts.failures + 1;
    attempts.awaitsLock =
      cause?.code === 'RN-BACKUP-003' && attempts.failures === 1 && isRemoteAddress(schedule.path, true);
    const wasCheap = clock.now().mono - startedAt < LIMITS.cheapRunMs;
    const retryMs = Math.min(
      MINUTE * 2 ** (attempts.failures - 1),
      wasCheap ? LIMITS.cheapRetryMsMax : LIMITS.retryMsMax,
      schedule.everyMs,
    );
    if (isDue && attempts.failures === 0) attempts.dueAt = startedAt + schedule.everyMs;
    const nextAt = attempts.failures === 0 ? attempts.dueAt : clock.now().mono + retryMs;
    Object.assign(attempts, { isRunning: false, stop: undefined, nextAt: Math.min(attempts.nextAt, nextAt) });
    const isCurrent = this.#registry.schedules().some(({ author }) => author.signature === attempts.signature);
    if (cause === undefined || attempts.hasReported || signal.aborted || !isCurrent || cause.code === 'RN-BACKUP-003')
      return;
    await this.#registry.record(
      schedule,
      { failure: { cause: cause.message, next: cause.next } },
      true,
      this.#platform.authority.ofAgent('backups'),
    );
  }

  #isDrillDue({ path, drillEveryMs = 0, everyMs }: Schedule): boolean {
    const now = this.#platform.clock.wall();
    const drills = this.#registry.drills.local.list('').entries.filter(({ value }) => value.target === path);
    // A drill ends after its run has begun, so without a margin it would slip by one run each time.
    const isOld = ({ value }: (typeof drills)[number]): boolean => ageOf(value.at, now) > drillEveryMs - everyMs / 2;
    return drillEveryMs > 0 && (drills.length === 0 || drills.some(isOld));
  }

  /** Returns why it failed. */
  async #execute(schedule: Schedule, attempts: Attempts, isDue: boolean): Promise<RunFailure | undefined> {
    const { path, systemDisk, parts = [], excludes = [], bytesPerSecond, author } = schedule;
    const drill = attempts.wantsDrill || this.#isDrillDue(schedule);
    const settings = { keep: undefined, isDue, systemDisk, parts, excludes, drill };
    const input = { ...settings, target: path, verifiesAll: false, allowsShrink: false, isScheduled: true };
    const stopping = new AbortController();
    attempts.wantsDrill = false;
    attempts.stop = () => stopping.abort();
    const events: WorkerEvent[] = [];
    const spec = {
      name: path,
      task: { kind: 'backup', input, bytesPerSecond },
      by: () => this.#platform.authority.ofAgent('backups'),
      owner: { kind: author.kind, name: author.name, via: 'scheduled backup' },
      timeoutMs: LIMITS.runMsMax,
      signal: stopping.signal,
    } as const;
    const exit = await runWorker(this.#platform, spec, (event) => {
      if (event.kind === 'end' || event.kind === 'backed-up') events.push(event);
    });
    const [first] = events;
    if (first?.kind === 'backed-up') return first.report.isGood ? undefined : unexplained('the run is incomplete');
    return first?.kind === 'end' ? faultFromReport(first.error) : unexplained(`its process ${exit}`);
  }
}
