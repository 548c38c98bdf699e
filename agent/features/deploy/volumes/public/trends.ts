/** How sizes have changed in the last two weeks. The file is written once in six hours. */
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { DAY, HOUR } from '#core/time/time.ts';

const SAMPLE_MS = 6 * HOUR;
const KEPT_MS = 14 * DAY;
const RECENT_MS = 2 * DAY;

const sample = z.object({ at: z.number(), bytes: z.number() });
const saved = z.array(z.tuple([z.string(), z.array(sample)]));
type Sample = z.infer<typeof sample>;

/** Returns the growth in bytes a day, or null if the samples, oldest first, span less than an hour. */
export function growthOf(samples: readonly Sample[]): number | null {
  const [first] = samples;
  const last = samples.at(-1);
  if (first === undefined || last === undefined || last.at - first.at < HOUR) return null;
  return Math.round(((last.bytes - first.bytes) * DAY) / (last.at - first.at));
}

/**
 * Returns the growth in bytes a day that both halves of the last two days, or of all samples, have had. A single import
 * is thus no trend.
 */
export function steadyGrowthOf(samples: readonly Sample[]): number {
  const ofBothHalves = (period: readonly Sample[]): number => {
    const middle = Math.floor((period.length - 1) / 2);
    return Math.min(growthOf(period.slice(0, middle + 1)) ?? 0, growthOf(period.slice(middle)) ?? 0);
  };
  const recentSince = (samples.at(-1)?.at ?? 0) - RECENT_MS;
  return Math.max(ofBothHalves(samples), ofBothHalves(samples.filter(({ at }) => at >= recentSince)));
}

export class Trends {
  readonly #platform: Platform;
  readonly #file: StateFile;
  /**
   * The samples by key, oldest first. The last of each list is the latest measurement, and the others are at least
   * `SAMPLE_MS` apart.
   */
  #samples = new Map<string, readonly Sample[]>();
  #savedAt: number;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#file = platform.state.file({ name: 'trends.json', isCache: true });
    this.#savedAt = platform.clock.mono();
    this.#withFile(() => {
      this.#samples = new Map(this.#file.readJson((json) => saved.parse(json)).value);
    });
  }

  of(key: string): readonly Sample[] {
    const now = this.#platform.clock.wall();
    return this.#samples.get(key)?.filter(({ at }) => at <= now && now - at <= KEPT_MS) ?? [];
  }

  note(key: string, bytes: number): void {
    const { clock } = this.#platform;
    const kept = this.of(key).filter(({ at }, index, all) => at - (all[index - 1]?.at ?? -Infinity) >= SAMPLE_MS);
    this.#samples.set(key, [...kept, { at: clock.wall(), bytes }]);
    if (clock.mono() - this.#savedAt < SAMPLE_MS) return;
    this.#savedAt = clock.mono();
    this.#withFile(() => this.#file.writeJson([...this.#samples].filter(([each]) => this.of(each).length > 0)));
  }

  /** Runs a file operation, and only logs its failure, because measuring must continue while the state disk is full. */
  #withFile(use: () => void): void {
    try {
      use();
    } catch (error) {
      this.#platform.log('warning', `${this.#file.path} cannot be used: ${messageOf(error)}`);
    }
  }
}
