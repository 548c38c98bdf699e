/**
 * Samples this node's metrics on a timer, computes five-minute averages, and passes both to the local history and to
 * the peers that hold copies.
 */
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { isPluginMetric, type Reading } from './public/catalog.ts';
import { detailsOf, partsOf, type Snapshot, valuesBetween } from './collector.ts';
import type { MetricsInterface } from './contract.ts';
import type { Copies } from './copies.ts';
import { countTransfer, NO_USAGE } from './cost.ts';
import type { HistoryStore } from './history-store.ts';
import { METRICS_LIMITS as LIMITS } from './limits.ts';
import { floorTo, meanOf } from './series.ts';

/** The shortest real time between samples, which bounds the work under an accelerated clock. */
const TIMER_MS_MIN = 100;

export class Recorder {
  readonly listeners: Parameters<MetricsInterface['onSample']>[0][] = [];
  /** The snapshot of the latest sample. */
  previous: Snapshot;
  /** The agent's resource use during large transfers, up to the latest sample. `metrics --cost` subtracts it. */
  transfers = NO_USAGE;
  readonly #platform: Platform;
  readonly #collect: () => Snapshot;
  readonly #store: HistoryStore;
  readonly #copies: Copies;
  /** The samples of the current rollup period. */
  #period: Reading[] = [];
  #flushedAt: number;
  #timer: NodeJS.Timeout | undefined;

  constructor(platform: Platform, collect: () => Snapshot, store: HistoryStore, copies: Copies) {
    this.#platform = platform;
    this.#collect = collect;
    this.#store = store;
    this.#copies = copies;
    this.previous = collect();
    this.#flushedAt = platform.clock.now().mono;
    this.#schedule();
  }

  async stop(): Promise<void> {
    clearTimeout(this.#timer);
    await this.#store.flush();
  }

  /** Schedules the next sample. Samples fall on multiples of the interval, so that those of all nodes line up. */
  #schedule(): void {
    const { clock, config, log } = this.#platform;
    const { wall } = clock.now();
    const waitMs = floorTo(wall + LIMITS.sampleMs / 10, LIMITS.sampleMs) + LIMITS.sampleMs - wall;
    this.#timer = systemClock
      .after(Math.max(TIMER_MS_MIN, clock.realDelay(waitMs)), () => {
        this.#schedule();
        if (config.raw('enabled') !== false)
          this.#sample().catch((error: unknown) =>
            log('warning', `metrics could not be collected: ${messageOf(error)}`),
          );
      })
      .unref();
  }

  async #sample(): Promise<void> {
    const { wall, mono } = this.#platform.clock.now();
    const snapshot = this.#collect();
    const reading = {
      at: floorTo(wall + LIMITS.sampleMs / 10, LIMITS.sampleMs),
      values: valuesBetween(this.previous, snapshot),
    };
    this.transfers = countTransfer(this.transfers, this.previous, snapshot);
    this.previous = snapshot;
    const plugins = pluginValuesOf(snapshot);
    const details = detailsOf(snapshot);
    const parts = partsOf(snapshot);
    for (const listener of this.listeners)
      listener({ ...reading, values: { ...reading.values, ...Object.fromEntries(plugins) } }, details, parts);
    reading.values = { ...reading.values, ...Object.fromEntries(plugins.slice(0, LIMITS.pluginSeriesMax)) };
    await this.#record(LIMITS.sampleMs, reading);

    const periodStart = floorTo((this.#period[0] ?? reading).at, LIMITS.rollupMs);
    const ended = periodStart === floorTo(reading.at, LIMITS.rollupMs) ? [] : this.#period.splice(0);
    this.#period.push(reading);
    if (ended.length > 0) await this.#record(LIMITS.rollupMs, { at: periodStart, values: meanOf(ended) });

    if (mono - this.#flushedAt < LIMITS.flushMs) return;
    this.#flushedAt = mono;
    await this.#store.flush();
  }

  async #record(stepMs: number, reading: Reading): Promise<void> {
    await this.#store.add({ node: this.#platform.members.self().aid, stepMs }, [reading]);
    this.#copies.send(stepMs, reading);
  }
}

function pluginValuesOf({ samples }: Snapshot): readonly (readonly [string, number])[] {
  return samples
    .filter(({ name, value }) => isPluginMetric(name) && Number.isFinite(value))
    .map(
      ({ name, value, labels: { plugin: _plugin, ...row } = {} }) =>
        [
          [name, ...Object.values(row)]
            .join(':')
            .replaceAll(/\p{Cc}/gu, ' ')
            .slice(0, 160),
          value,
        ] as const,
    )
    .sort(([a], [b]) => (a < b ? -1 : 1));
}
