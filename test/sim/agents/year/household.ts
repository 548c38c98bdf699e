/** A household with two apps and a daily backup, and what happens to it. It is awake for a few seconds of each day. */
import { VOLUME_LIMITS } from '#agent/features/deploy/volumes/public/limits.ts';
import type { Destination } from '#agent/features/maintenance/backups/model/schemas.ts';
import type { Rng } from '#core/random/random.ts';
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';
import type { App } from '../app.ts';
import type { SimMachine } from '../machine.ts';
import { sleep, trueWall } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { World } from '../world.ts';
import { dateOf, dayAt, startOf, today } from './calendar.ts';
import { GenerationsCheck } from './generations-check.ts';

/** Outages and failures end then, so that the delayed backup does not drift towards midnight. */
const MORNING_MS = 6 * HOUR;
const LOOK_MS = 100;
const RUN_MS_MAX = 5 * SECOND;
/** A run ends within this time after it has recorded its result. */
const CLOSING_MS = 250;
const SCHEDULER_LOOK_MS = 30 * SECOND;
const RECOVERY_MS = 3 * MINUTE;
/** For the standbys to get a write. */
const COPY_MS = 3 * SECOND;
const REJOIN_MS = VOLUME_LIMITS.rejoinQuietMs + 10 * SECOND;

export class Household {
  readonly generations: GenerationsCheck;
  readonly owner: Owner;
  /** It has the backup's disk. */
  readonly backupNode: SimMachine;
  readonly #world: World;
  readonly #rng: Rng;
  /** The time of day by which the last scheduled run had ended. */
  #backupTimeMs = 0;
  /** Those that are switched off, with what their clocks showed then. */
  readonly #lastWall = new Map<SimMachine, number>();
  #failing: App | undefined;

  private constructor(world: World, owner: Owner) {
    this.#world = world;
    this.#rng = world.rng.fork('household');
    this.owner = owner;
    this.generations = new GenerationsCheck(world);
    this.backupNode = world.machines.at(-1)!;
  }

  static async setUp(world: World, nodes: number): Promise<Household> {
    const household = new Household(world, await Owner.setUp(world, nodes, 2));
    for (const app of world.apps) app.intervalMs = Infinity;
    household.generations.noteData();
    await world.must(`backup run /srv/backup --on ${household.backupNode.name} --every 1d --system-disk --yes`);
    await world.until(async () => (await household.#backup())?.lastGood != null);
    household.#noteBackup();
    return household;
  }

  /** Skips to the backup of the next day, and waits for it unless its node is off. */
  async nextDay(): Promise<void> {
    const before = await this.#lastRun();
    await this.#beginDay(this.#backupTimeMs);
    if (this.backupNode.isOn) await this.#awaitScheduledRun(before);
  }

  /** Each update brings a new image, which takes over the tag. */
  async update(app: App): Promise<void> {
    app.image = `localhost/${app.name}:latest`;
    await this.owner.pushImage(app.image, `${app.name} ${app.newestRelease + 1}`);
    await this.owner.deploy(app);
  }

  async backUpByHand(): Promise<void> {
    this.#write();
    await this.#world.must('backup run');
  }

  /** One app cannot be read for some days, and each is good for some retries. Ends on the morning after. */
  async failBackups(app: App, days: number, retries: number): Promise<void> {
    const world = this.#world;
    world.history.note(`the backups of ${app.name} fail for ${days} days`);
    this.#failing = app;
    for (const machine of world.machines) machine.unreadableApps.add(app.name);
    for (let day = 0; day < days; day += 1) {
      await this.nextDay();
      for (let count = 0; count < retries && hasHourLeft(); count += 1) {
        const before = await this.#lastRun();
        await world.skip(HOUR);
        this.#write();
        if (!(await this.#hasRunSince(before))) world.history.fail('backup-runs', 'a failed backup is not retried');
      }
      if ((await this.#backup())?.lastFailure == null)
        world.history.fail('no-false-ok', 'a failed backup is called good');
      this.#backupTimeMs = MORNING_MS;
    }
    this.#failing = undefined;
    for (const machine of world.machines) machine.unreadableApps.clear();
    await this.nextDay();
  }

  /** Ends on the morning after `days` whole days. A board without a battery then boots with the time of its shutdown. */
  async outage(machines: readonly SimMachine[], days: number, isOrderly: boolean, clockWrongMs: number): Promise<void> {
    const world = this.#world;
    const names = machines.map(({ name }) => name).join(', ');
    const needsFailover = !isOrderly && machines.length < world.machines.length;
    if (needsFailover) await this.#awaitCompleteStandbys();
    await sleep(COPY_MS);
    world.history.note(`${names}: ${isOrderly ? 'shutdown' : 'power cut'} for ${days} days`);
    const end = world.faults.begin(machines, 'outage');
    for (const machine of machines) {
      this.#lastWall.set(machine, trueWall() + machine.wallOffsetMs);
      if (isOrderly) await machine.shutDown();
      else machine.powerCut();
    }
    if (world.terminal() !== undefined) await this.#awaitApps();
    for (let day = 0; day < days; day += 1) await this.nextDay();
    const hasMissedRuns = !this.backupNode.isOn;
    if (hasMissedRuns) await this.#beginDay(MORNING_MS);
    else await this.nextDay();
    const correctClocks = this.#boot(machines, clockWrongMs > 0);
    await this.#awaitMesh();
    if (clockWrongMs > 0) {
      await world.skip(clockWrongMs);
      await sleep(RUN_MS_MAX);
      world.history.note(`${names}: the clock is corrected`);
      correctClocks();
      await sleep(2 * RUN_MS_MAX);
      await this.#awaitMesh();
    }
    if (hasMissedRuns) await this.#awaitOverdueRun();
    end();
  }

  /** Returns the function that corrects the clocks. */
  #boot(machines: readonly SimMachine[], hasOldClock: boolean): () => void {
    const offsets = machines.map((machine) => [machine, machine.wallOffsetMs] as const);
    for (const machine of machines) {
      this.#world.history.note(`${machine.name} boots${hasOldClock ? ' with the time of its shutdown' : ''}`);
      if (hasOldClock) machine.wallOffsetMs = this.#lastWall.get(machine)! - trueWall();
      machine.powerOn();
    }
    return () => {
      for (const [machine, offsetMs] of offsets) machine.wallOffsetMs = offsetMs;
    };
  }

  async #beginDay(timeMs: number): Promise<void> {
    const day = today() + 1;
    await this.#world.skip(startOf(day) + timeMs - trueWall());
    this.#world.history.note(`day ${day}, ${dateOf(day)}`);
    this.#write();
  }

  /** The first app gets a write each time, and the second one time in three. A backup reads only what has changed, so a failing app changes too. */
  #write(): void {
    const [busy, quiet] = this.#world.apps;
    const isQuietWritten = this.#rng.next() < 1 / 3 || this.#failing === quiet;
    for (const app of isQuietWritten ? [busy!, quiet!] : [busy!]) {
      app.intervalMs = 0;
      this.#world.data.visit(app);
      app.intervalMs = Infinity;
    }
    this.generations.noteData();
  }

  /** A schedule that has chosen a later time gets the rest of the day. */
  async #awaitScheduledRun(before: string): Promise<void> {
    while (!(await this.#hasRunSince(before))) {
      if (!hasHourLeft()) return this.#world.history.fail('backup-runs', `none on ${dateOf(today())}`);
      await this.#world.skip(HOUR);
    }
    this.#noteBackup();
  }

  async #awaitOverdueRun(): Promise<void> {
    const world = this.#world;
    const isCurrent = async (): Promise<boolean> => ((await this.#backup())?.lastGood?.at ?? 0) >= startOf(today());
    // The run may have begun before the apps were back, and then waits for its retry.
    for (let minutes = 0; !(await world.until(isCurrent, RUN_MS_MAX, LOOK_MS)); minutes += 5) {
      if (minutes >= 15) return world.history.fail('backup-runs', 'the overdue backup has not started');
      await world.skip(5 * MINUTE);
    }
    this.#noteBackup();
  }

  #noteBackup(): void {
    this.#backupTimeMs = trueWall() % DAY;
    for (const app of this.#world.apps) if (app !== this.#failing) this.generations.promiseToday(app);
  }

  async #hasRunSince(before: string): Promise<boolean> {
    const hasRun = await this.#world.until(async () => (await this.#lastRun()) !== before, RUN_MS_MAX, LOOK_MS);
    if (this.#failing === undefined) return hasRun;
    // The delay of the retry counts from the scheduler's next look at the run.
    await sleep(CLOSING_MS);
    await this.#world.skip(SCHEDULER_LOOK_MS);
    await sleep(CLOSING_MS);
    return hasRun;
  }

  /** Changes with each run. */
  async #lastRun(): Promise<string> {
    const backup = await this.#backup();
    return `${backup?.lastGood?.at} ${backup?.lastFailure?.at}`;
  }

  async #backup(): Promise<Destination | undefined> {
    return (await this.backupNode.api('backups.list'))?.[0];
  }

  async #awaitMesh(): Promise<void> {
    const world = this.#world;
    const seesAll = (machine: SimMachine) =>
      machine.inAgent(({ node }) => node.status().nodes.every(({ liveness }) => liveness === 'up'));
    const isWhole = async (): Promise<boolean> => (await Promise.all(world.machines.map(seesAll))).every(Boolean);
    if (!(await world.until(isWhole, RECOVERY_MS))) world.history.fail('recovers-by-itself', 'a node stays offline');
    await this.#awaitApps();
  }

  /** A standby becomes complete again after a steady minute, towards which skipped time does not count. */
  async #awaitCompleteStandbys(): Promise<void> {
    const world = this.#world;
    const areComplete = async (): Promise<boolean> => {
      const volumes = await world.terminal()!.api('volumes.list', {});
      return volumes?.every(({ copies }) => copies.every(({ isComplete }) => isComplete)) === true;
    };
    if (!(await world.until(areComplete, REJOIN_MS, SECOND)))
      world.history.fail('recovers-by-itself', 'a standby does not become complete');
  }

  async #awaitApps(): Promise<void> {
    const world = this.#world;
    await sleep(SECOND);
    if (!(await world.until(() => world.apps.every((app) => world.serves(app)), RECOVERY_MS)))
      world.history.fail('recovers-by-itself', 'an app does not serve');
    await sleep(COPY_MS);
  }
}

const hasHourLeft = (): boolean => dayAt(trueWall() + HOUR) === today();
