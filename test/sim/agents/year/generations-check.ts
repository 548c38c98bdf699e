/** Whether the backup returns the data of each promised day, week and month. It shares no code with the product's retention. */
import { type App, HEAD_FILE } from '../app.ts';
import type { Owner } from '../owner.ts';
import type { World } from '../world.ts';
import { dateOf, type Period, promisedPeriods, startOf, today } from './calendar.ts';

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

  /** Asks for the end of each period, as the owner would. */
  async check(): Promise<void> {
    for (const app of this.#world.apps) {
      const periods = this.#periodsOf(app);
      for (const [last, ending] of Map.groupBy(periods, (period) => period.last))
        for (const volume of VOLUMES) {
          const line = `backup get ${app.name}/${volume}/${HEAD_FILE} - --as-of ${endOf(last)}`;
          const { code, out, err } = await this.#world.robonet(line);
          const missed = ending.find((period) => code !== 0 || !this.#holds(app, period, Number(out)));
          if (missed === undefined) continue;
          const text = `on ${dateOf(today())}, ${app.name}/${volume} lacks ${missed.name}: write "${out}" ${err}`;
          return this.#world.history.fail('generation-restores', text);
        }
      this.#world.history.note(`${app.name} has the data of ${periods.length} promised periods`);
    }
  }

  /** Returns the app itself to the oldest promised period. */
  async restoreOldest(owner: Owner, app: App): Promise<void> {
    const world = this.#world;
    const [oldest] = this.#periodsOf(app).toSorted((a, b) => a.last - b.last);
    await owner.rewind(app, `backup restore ${app.name} --as-of ${endOf(oldest!.last)} --yes`);
    const isRestored = await world.until(() => world.serves(app) && this.#holds(app, oldest!, app.head!.id));
    if (!isRestored) world.history.fail('generation-restores', `${app.name} does not serve ${oldest!.name}`);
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

const endOf = (day: number): string => new Date(startOf(day + 1) - 1).toISOString();
