/** Decides when this node's schedules run. Each run is an operation. */
import { Mutex } from 'async-mutex';
import type { Operations } from '#agent/features/cluster/operations/contract.ts';
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import { dueOf } from '#agent/features/work/workflows/public/timing.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { OperationView } from '#agent/platform/operations/view.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { backoffMs } from '#core/time/backoff.ts';
import { MINUTE, type Millis, SECOND } from '#core/time/time.ts';
import { ANY_NODE, secretOf } from '../model/keys.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import { intervalAfter } from '../model/timing.ts';
import { scheduledRun, type ScheduledRunInput, scheduledRunInput } from '../public/backup-kinds.ts';
import { keyOf, type Registry, type Schedule } from '../records/registry.ts';
import type { Location } from '../records/results.ts';
import type { Destination } from '../model/schemas.ts';
import { CLOCK_TOLERANCE_MS } from '../reports/report.ts';
import type { RestoreList } from './restore-list.ts';
import { errors } from '../storage/errors.ts';

/** The smallest change of the wall clock that counts as setting it. A smaller change is drift. */
const CLOCK_STEP_MS_MIN = MINUTE;
/** How long a listing waits for the node that runs a schedule. */
const RESPONSE_MS_MAX = 2 * SECOND;

interface Attempts {
  /** The author's signature of the schedule that these attempts belong to. A changed schedule runs at once. */
  readonly signature: string;
  failures: number;
  /** When the next run starts, in monotonic time, so that a wrong date neither repeats nor skips a run. */
  nextAt: Millis;
  /** When the interval ends, in monotonic time. A run before then is an extra run, and does not move this time. */
  dueAt: Millis;
  /** Wall time minus monotonic time at the last check. It changes when the clock is set. */
  clockOffset: Millis;
  /** True while `dueAt` is calculated from dates, because no run has begun since the agent started. */
  isDueByDate: boolean;
  /** The operation whose end has not been seen yet. `startedAt` is monotonic. */
  run: { readonly id: string; readonly isDue: boolean; readonly startedAt: Millis } | undefined;
  /** True if a person has requested a run whose result has not been recorded yet. */
  isRequested: boolean;
  /** True if a person has requested a backup drill that has not begun yet. */
  wantsDrill: boolean;
}

/** Whether a requested run waits for the run in progress. */
const isQueued = ({ run, nextAt }: Attempts): boolean => run !== undefined && nextAt === 0;

/** How long until work that was last done at `doneAt` is due again. Work that was never done, or is dated in the future, is due now. */
function msUntilDue(intervalMs: Millis, doneAt: Millis | undefined, now: Millis): Millis {
  if (doneAt === undefined) return 0;
  const due = dueOf({ afterMs: intervalMs }, doneAt, now, 'UTC', { clockSetBackMsMax: CLOCK_TOLERANCE_MS });
  return due.kind === 'wait' ? Math.min(Math.max(0, intervalMs), due.until - now) : 0;
}

/** How long until the schedule is due, if its last good run was at `doneAt`. */
const msUntilRun = (schedule: Schedule, doneAt: Millis | undefined, now: Millis): Millis =>
  doneAt === undefined ? 0 : msUntilDue(intervalAfter(schedule, doneAt), doneAt, now);

interface Dependencies {
  readonly registry: Registry;
  readonly secrets: Secrets;
  readonly operations: Operations;
  readonly restores: RestoreList;
}

export class Scheduler {
  readonly #platform: Platform;
  readonly #registry: Registry;
  readonly #secrets: Secrets;
  readonly #operations: Operations;
  readonly #restores: RestoreList;
  readonly #attempts = new Map<string, Attempts>();
  readonly #oneCheck = new Mutex();

  constructor(platform: Platform, { registry, secrets, operations, restores }: Dependencies) {
    this.#platform = platform;
    this.#registry = registry;
    this.#secrets = secrets;
    this.#operations = operations;
    this.#restores = restores;
  }

  /** Returns the identities of the nodes that may run the schedule. */
  runnersOf({ host, path }: Schedule): readonly string[] {
    return host === ANY_NODE ? this.#secrets.readers(secretOf(path)).toSorted() : [host];
  }

  /**
   * Returns the node that runs the schedule: its host, or else the first permitted node that is online. If nodes
   * disagree about that, the target's lock lets only one write.
   */
  runnerOf(schedule: Schedule): string | undefined {
    if (schedule.host !== ANY_NODE) return schedule.host;
    const able = this.#platform.members.online().filter(({ access }) => access?.rights.work !== false);
    return this.runnersOf(schedule).find((node) => able.some(({ aid }) => aid === node));
  }

  /** Starts the runs that are due, and cancels the runs whose schedule no longer allows them. */
  check(): Promise<void> {
    return this.#oneCheck.runExclusive(async () => {
      const { members, clock } = this.#platform;
      const own = this.#registry
        .schedules()
        .filter((each) => this.runnerOf(each) === members.self().aid && this.#registry.whyEnded(each) === null);
      const isCurrent = (signature: string): boolean => own.some(({ author }) => author.signature === signature);
      for (const { id, schedule } of this.#running()) if (!isCurrent(schedule)) await this.#operations.cancel(id);
      for (const [key, { signature }] of this.#attempts) if (!isCurrent(signature)) this.#attempts.delete(key);
      for (const schedule of own) {
        const attempts = this.#attempts.get(keyOf(schedule)) ?? this.#resume(schedule);
        this.#noteEnd(schedule, attempts);
        this.#followClock(schedule, attempts);
        // A run could delete the generation that is being restored.
        const isFree = attempts.run === undefined && !this.#restores.isReading(schedule.path);
        if (isFree && attempts.nextAt <= clock.mono()) await this.#start(schedule, attempts);
      }
    });
  }

  ownSchedule(path: string): Schedule {
    const { aid: host, name } = this.#platform.members.self();
    const schedule = this.#registry.schedules().find((each) => this.runnerOf(each) === host && each.path === path);
    if (schedule === undefined)
      throw new Fault(errors.backupNotFound, `no backup to ${path} is scheduled on ${name}`, {
        next: inTerminal(
          `Add --every 1d to schedule it. For a single run, leave out --on and run the command on ${name}.`,
        ),
      });
    const ended = this.#registry.whyEnded(schedule);
    if (ended !== null)
      throw new Fault(ERROR_CODE.operatorNotPermitted, `the backup may no longer run: ${ended}`, {
        next: inTerminal('Add --every to become its author.'),
      });
    return schedule;
  }

  /** Starts the scheduled backup to `path` now. If a run is in progress, queues another run after it. */
  async runNow(path: string, wantsDrill: boolean, isDryRun: boolean): Promise<OutputOf<Api['backups.run']>> {
    const schedule = this.ownSchedule(path);
    if (!isDryRun && this.#restores.isReading(path))
      throw new Fault(errors.backupFolderBusy, `a restore is reading ${path}`);
    const attempts = await this.#oneCheck.runExclusive(() => {
      const found = this.#attempts.get(keyOf(schedule)) ?? this.#resume(schedule);
      this.#noteEnd(schedule, found);
      if (!isDryRun) Object.assign(found, { nextAt: 0, isRequested: true, wantsDrill: wantsDrill || found.wantsDrill });
      return Promise.resolve(found);
    });
    if (!isDryRun) await this.check();
    const operation = attempts.run && { id: attempts.run.id, node: this.#platform.members.self().aid };
    return { isRunning: !isDryRun || operation !== undefined, ...(operation && { operation }) };
  }

  /** Returns the known backups, and marks those whose first run is under way. */
  listWithRuns(): Promise<Destination[]> {
    return Promise.all(
      this.#registry.list().map(async (backup) => {
        const isFirstRunUnderWay =
          backup.schedule !== null && backup.lastGood === null && (await this.#isRunning(backup));
        return isFirstRunUnderWay ? { ...backup, isFirstRunUnderWay } : backup;
      }),
    );
  }

  /** Throws if the first run to `target`, or to any target, is under way. Call this where no backup was found. */
  async refuseDuringFirstRun(target: string | undefined): Promise<void> {
    const backups = await this.listWithRuns();
    const first = backups.find(
      ({ path, isFirstRunUnderWay }) => isFirstRunUnderWay === true && path === (target ?? path),
    );
    if (first !== undefined)
      throw new Fault(errors.backupFolderBusy, `the first run of the backup to ${first.path} is still under way`);
  }

  /** Only the node that runs a schedule records its run. One that does not respond counts as having none. */
  async #isRunning({ host, path }: Destination): Promise<boolean> {
    const { members, rpc } = this.#platform;
    const schedule = this.#registry.schedules().find((each) => each.host === ANY_NODE && each.path === path);
    const remoteRunner = schedule && this.runnerOf(schedule);
    const runner = members.online().find(({ aid, name }) => name === host || aid === remoteRunner)?.aid;
    if (runner === undefined) return false;
    const operations = await rpc
      .call(runner, 'operations.list-here', {}, { timeoutMs: RESPONSE_MS_MAX })
      .catch(ignoreFault);
    return this.#running(operations ?? [], runner).some((run) => run.path === path);
  }

  /** Whether the schedule alone started the current run, so that nobody reads its result. */
  isUnattended(where: Location): boolean {
    const attempts = this.#attempts.get(keyOf(where));
    const isAwaited = attempts?.isRequested === true && !isQueued(attempts);
    return this.#running().some(({ path }) => path === where.path) && !isAwaited;
  }

  /** Notes that a run has recorded its result, which fulfils a person's request for a run. */
  reported(where: Location): void {
    const attempts = this.#attempts.get(keyOf(where));
    if (attempts !== undefined && !isQueued(attempts)) attempts.isRequested = false;
  }

  #running(
    operations = this.#operations.list(),
    runner = this.#platform.members.self().aid,
  ): (ScheduledRunInput & Pick<OperationView, 'id'>)[] {
    return operations
      .filter(({ kind, state, node }) => kind === scheduledRun.name && state === 'running' && node === runner)
      .flatMap(({ id, input }) => {
        const run = scheduledRunInput.safeParse(input).data;
        return run === undefined ? [] : [{ ...run, id }];
      });
  }

  /**
   * Creates a schedule's state after the agent starts. The next run is calculated from the date of the last good run,
   * since nothing else is stored.
   */
  #resume(schedule: Schedule): Attempts {
    const { mono, wall } = this.#platform.clock.now();
    const { lastGood, lastFailure } = this.#registry.find(schedule) ?? {};
    const isProven = lastFailure === null && (lastGood?.at ?? 0) >= schedule.author.at;
    const nextAt = isProven ? mono + msUntilRun(schedule, lastGood?.at, wall) : 0;
    const attempts = {
      signature: schedule.author.signature,
      failures: 0,
      nextAt,
      dueAt: nextAt,
      clockOffset: wall - mono,
      isDueByDate: true,
      run: undefined,
      isRequested: false,
      wantsDrill: false,
    };
    this.#attempts.set(keyOf(schedule), attempts);
    return attempts;
  }

  /**
   * Brings the next run forward if the clock has been set. A machine without a real-time clock starts at the time of
   * its shutdown, and finds only later that a run is overdue.
   */
  #followClock(schedule: Schedule, attempts: Attempts): void {
    const { mono, wall } = this.#platform.clock.now();
    if (attempts.run !== undefined || Math.abs(wall - mono - attempts.clockOffset) < CLOCK_STEP_MS_MIN) return;
    attempts.clockOffset = wall - mono;
    const dueByDate = mono + msUntilRun(schedule, this.#registry.find(schedule)?.lastGood?.at, wall);
    attempts.nextAt = Math.min(attempts.nextAt, dueByDate);
    if (attempts.isDueByDate) attempts.dueAt = Math.min(attempts.dueAt, dueByDate);
  }

  async #start(schedule: Schedule, attempts: Attempts): Promise<void> {
    const { authority, clock, members } = this.#platform;
    const { path, author } = schedule;
    const startedAt = clock.mono();
    const isDue = startedAt >= attempts.dueAt;
    const drill = attempts.wantsDrill || this.#isDrillDue(schedule);
    const input: ScheduledRunInput = { node: members.self().aid, path, schedule: author.signature, isDue, drill };
    const { id } = await this.#operations.start({ kind: scheduledRun.name, input }, authority.ofAgent('backups'));
    Object.assign(attempts, { run: { id, isDue, startedAt }, nextAt: Infinity, isDueByDate: false, wantsDrill: false });
  }

  /**
   * Adopts a run that was resumed after a restart, and schedules the next run once the current run has ended. A
   * cancelled run is not repeated before its interval.
   */
  #noteEnd(schedule: Schedule, attempts: Attempts): void {
    const { path, everyMs } = schedule;
    const { mono: now, wall } = this.#platform.clock.now();
    const resumed = attempts.run === undefined ? this.#running().find((each) => each.path === path) : undefined;
    if (resumed !== undefined) {
      attempts.run = { id: resumed.id, isDue: resumed.isDue, startedAt: now };
      if (!attempts.isRequested) attempts.nextAt = Infinity;
    }
    const { run } = attempts;
    const operation = run && this.#operations.list().find(({ id }) => id === run.id);
    if (run === undefined || operation?.state === 'running') return;
    const hasFailed = operation?.state !== 'done' && operation?.state !== 'cancelled';
    attempts.failures = hasFailed ? attempts.failures + 1 : 0;
    const wasCheap = (operation?.endedAt ?? 0) - (operation?.startedAt ?? 0) < LIMITS.cheapRunMs;
    const retryMsMax = wasCheap ? LIMITS.cheapRetryMsMax : LIMITS.retryMsMax;
    const retryMs = backoffMs(attempts.failures - 1, { firstMs: MINUTE, maxMs: Math.min(retryMsMax, everyMs) });
    const startedAtWall = wall - (now - run.startedAt);
    if (run.isDue && !hasFailed) attempts.dueAt = run.startedAt + intervalAfter(schedule, startedAtWall);
    attempts.nextAt = Math.min(attempts.nextAt, hasFailed ? now + retryMs : attempts.dueAt);
    attempts.run = undefined;
  }

  #isDrillDue({ path, drillEveryMs = 0, everyMs }: Schedule): boolean {
    const now = this.#platform.clock.wall();
    const drills = this.#registry.drills.local.list('').entries.filter(({ value }) => value.target === path);
    // A drill ends after its run has begun, so without a margin it would slip by one run each time.
    const intervalMs = drillEveryMs - everyMs / 2;
    const hasOldDrill = drills.some(({ value }) => msUntilDue(intervalMs, value.at, now) === 0);
    return drillEveryMs > 0 && (drills.length === 0 || hasOldDrill);
  }
}
