/** Whether the backup returns the data of each promised day, week and month. It shares no code with the product's retention. */
import { type App, HEAD_FILE } from '../app.ts';
import type { Owner } from '../owner.ts';
import type { World } from '../world.ts';
import { dateOf, dayAt, type Period, promisedPeriods, startOf, today } from './calendar.ts';

const VOLUMES = ['files', 'database'];

interface AppDay {
  /** The writes that were the app's newest at some time of the day, from its first backup on. */
  readonly heads: Set<number>;
  /** Nothing kept the schedule from saving the app. */
  isPromised: boolean;
}

export class GenerationsCheck {
  readonly #world: World;
  readonly #days = new Map<App, Map<number, AppDay>>();

  constructor(world: World) {
    this.#world = world;
  }

  /** A backup that starts now must hold the present data. */
  noteData(): void {
    for (const app of this.#world.apps) this.#dayOf(app).heads.add(app.head!.id);
  }

  promiseToday(app: App): void {
    this.#dayOf(app).isPromised = true;
  }

  async check(): Promise<void> {
    for (const app of this.#world.apps) {
      for (const volume of VOLUMES) await this.#checkVolume(app, `${app.name}/${volume}`);
      this.#world.history.note(`${app.name} has the data of ${this.#periodsOf(app).length} promised periods`);
    }
  }

  /** Returns the app itself to the oldest promised period. */
  async restoreOldest(owner: Owner, app: App): Promise<void> {
    const world = this.#world;
    const [oldest] = this.#periodsOf(app).toSorted((a, b) => a.last - b.last);
    await owner.rewind(app, `backup restore ${app.name} --as-of ${textOf(endOf(oldest!.last))} --yes`);
    const isRestored = await world.until(() => world.serves(app) && this.#holds(app, oldest!, app.head!.id));
    if (!isRestored) world.history.fail('generation-restores', `${app.name} does not serve ${oldest!.name}`);
  }

  /** Asks for the end of each period, as the owner would, and then for the listed generations that this has not read. */
  async #checkVolume(app: App, path: string): Promise<void> {
    const world = this.#world;
    const fail = (text: string): void => world.history.fail('generation-restores', `on ${dateOf(today())}, ${text}`);
    const writeAt = async (time: number): Promise<number> => {
      const { code, out, err } = await world.robonet(`backup get ${path}/${HEAD_FILE} - --as-of ${textOf(time)}`);
      if (code !== 0) fail(`${path} does not restore as of ${textOf(time)}: ${err}`);
      return Number(out);
    };
    const listed: number[] = JSON.parse(await world.must(`backup ls ${path} --dates --json`)).times;
    const unread = new Set(listed);
    for (const [last, periods] of Map.groupBy(this.#periodsOf(app), (period) => period.last)) {
      const write = await writeAt(endOf(last));
      const missed = periods.find((period) => !this.#holds(app, period, write));
      if (missed !== undefined) return fail(`${path} lacks ${missed.name}, and has write ${write} instead`);
      unread.delete(Math.max(...listed.filter((time) => time <= endOf(last))));
    }
    for (const time of unread) {
      // A run that fails for the app lists its earlier copy.
      const untilThen = { name: 'until then', first: 0, last: dayAt(time) };
      if (!this.#holds(app, untilThen, await writeAt(time))) return fail(`${path} has later data at ${textOf(time)}`);
    }
  }

  #periodsOf(app: App): Period[] {
    return promisedPeriods(today()).filter((period) => this.#within(app, period).some((day) => day.isPromised));
  }

  #holds(app: App, period: Period, write: number): boolean {
    return this.#within(app, period).some(({ heads }) => heads.has(write));
  }

  #within(app: App, { first, last }: Period): AppDay[] {
    return [...this.#days.get(app)!].filter(([day]) => first <= day && day <= last).map(([, each]) => each);
  }

  #dayOf(app: App): AppDay {
    const days = this.#days.get(app) ?? new Map<number, AppDay>();
    this.#days.set(app, days);
    if (!days.has(today())) days.set(today(), { heads: new Set(), isPromised: false });
    return days.get(today())!;
  }
}

const endOf = (day: number): number => startOf(day + 1) - 1;
const textOf = (time: number): string => new Date(time).toISOString();
