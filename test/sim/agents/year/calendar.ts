/** The days of a run, by a correct clock. The run begins on day 0, and its time zone is UTC. */
import { DAY } from '#core/time/time.ts';
import { START_WALL, trueWall } from '../os/time.ts';

const MIDNIGHT = START_WALL - (START_WALL % DAY);

export const startOf = (day: number): number => MIDNIGHT + day * DAY;
export const dayAt = (time: number): number => Math.floor((time - MIDNIGHT) / DAY);
export const today = (): number => dayAt(trueWall());
export const dateOf = (day: number): string => new Date(startOf(day)).toISOString().slice(0, 10);

/** Both ends are included. */
export interface Period {
  readonly name: string;
  readonly first: number;
  readonly last: number;
}

/** What a new schedule promises on `day`: 30 days, 8 weeks from Monday, and 12 months, each with the present one. */
export function promisedPeriods(day: number): Period[] {
  const date = new Date(startOf(day));
  const monday = day - ((date.getUTCDay() + 6) % 7);
  const firstOfMonth = (ago: number): number =>
    (Date.UTC(date.getUTCFullYear(), date.getUTCMonth() - ago) - MIDNIGHT) / DAY;
  const periods = (count: number, unit: string, firstOf: (ago: number) => number): Period[] =>
    Array.from({ length: count }, (_, ago) => ({
      name: `the ${unit} of ${dateOf(firstOf(ago))}`,
      first: firstOf(ago),
      last: Math.min(day, firstOf(ago - 1) - 1),
    }));
  return [
    ...periods(30, 'day', (ago) => day - ago),
    ...periods(8, 'week', (ago) => monday - 7 * ago),
    ...periods(12, 'month', firstOfMonth),
  ];
}
