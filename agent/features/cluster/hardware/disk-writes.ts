/** What is written to each disk in a day, and by which apps. The history is in memory, so that it writes nothing itself. */
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import { disksUnder, readDisks } from '#agent/lib/facts/storage.ts';
import type { Sample } from '#agent/platform/feature.ts';
import { DAY, HOUR, SECOND } from '#core/time/time.ts';
import type { DiskWrites } from './contract.ts';

const UNITS = '/sys/fs/cgroup/system.slice';
const APP_UNIT = /^robonet-(?:container|service)-([a-z0-9-]+)\./;
const SECTOR_BYTES = 512;

/** The bytes written to a disk by one app, or by everything if `app` is unset. */
interface Count {
  readonly disk: string;
  readonly app?: string;
  readonly bytes: number;
}

interface Reading {
  readonly at: number;
  /** The write counters, keyed by their source: a disk, a systemd unit on a disk, or an app's copies. */
  readonly counters: ReadonlyMap<string, Count>;
}

export class DiskWriteHistory {
  readonly #facts: FactsRoot;
  readonly #metrics: () => readonly Sample[];
  /** One reading of the counters for each hour of the last day, oldest first. */
  #readings: readonly Reading[] = [];

  constructor(facts: FactsRoot, metrics: () => readonly Sample[]) {
    this.#facts = facts;
    this.#metrics = metrics;
  }

  /** Takes a reading if the last reading is at least an hour old. Call it often; `now` is monotonic time. */
  poll(now: number): void {
    if (now - (this.#readings.at(-1)?.at ?? -Infinity) < HOUR) return;
    this.#readings = [...this.#readings, this.#read(now)].slice(-(DAY / HOUR));
  }

  /**
   * Returns each disk's writes per day, in total and by app. The disk under `dataFolder` is included even if it is a
   * loop device.
   */
  perDay(now: number, dataFolder: string | undefined): DiskWrites[] {
    const readings = [...this.#readings, this.#read(now)];
    const increases = readings.slice(1).flatMap((reading, index) => increasesBetween(readings[index], reading));
    const measuredMs = Math.round(Math.max(SECOND, now - (readings[0]?.at ?? now)));
    const daily = (counts: readonly Count[] = []): number =>
      Math.round((counts.reduce((sum, { bytes }) => sum + bytes, 0) * DAY) / measuredMs);
    const dataDisks = dataFolder === undefined ? [] : disksUnder(this.#facts, dataFolder);
    return [...new Set([...readDisks(this.#facts).map(({ name }) => name), ...dataDisks])].flatMap((disk) => {
      const byApp = Map.groupBy(
        increases.filter((count) => count.disk === disk),
        ({ app }) => app,
      );
      if (!byApp.has(undefined)) return [];
      const apps = [...byApp]
        .flatMap(([name, counts]) => (name === undefined ? [] : [{ name, bytesPerDay: daily(counts) }]))
        .filter(({ bytesPerDay }) => bytesPerDay > 0)
        .sort((a, b) => b.bytesPerDay - a.bytesPerDay);
      const bytesPerDay = daily(byApp.get(undefined));
      return [{ disk, bytesPerDay, measuredMs, apps: scaledTo(bytesPerDay, apps) }];
    });
  }

  #read(at: number): Reading {
    const facts = this.#facts;
    const counters = new Map<string, Count>();
    const disksByNumber = new Map<string | null, string>();
    for (const disk of facts.list('/sys/block')) {
      const sectors = facts.text(`/sys/block/${disk}/stat`)?.split(/\s+/)[6];
      if (sectors !== undefined) counters.set(disk, { disk, bytes: SECTOR_BYTES * Number(sectors) });
      disksByNumber.set(facts.text(`/sys/block/${disk}/dev`), disk);
    }
    for (const unit of facts.list(UNITS)) {
      const app = APP_UNIT.exec(unit)?.[1];
      if (app === undefined) continue;
      for (const [, number = '', bytes] of (facts.text(`${UNITS}/${unit}/io.stat`) ?? '').matchAll(
        /(\d+:\d+) rbytes=\d+ wbytes=(\d+)/g,
      ))
        counters.set(`${unit} ${number}`, { disk: disksByNumber.get(number) ?? '', app, bytes: Number(bytes) });
    }
    // An overlay hides the disk under the volumes.
    const [first, second] = readDisks(facts);
    const onlyDisk = second === undefined ? (first?.name ?? '') : '';
    for (const { name, value, labels: { service = '', disk = '' } = {} } of this.#metrics())
      if (name === 'robonet_volume_written_bytes_total')
        counters.set(`copies ${service}`, { disk: disk || onlyDisk, app: service, bytes: value });
    return { at, counters };
  }
}

/**
 * Scales the apps' writes down so that their sum is at most `bytesMax`. The writes of copies are an estimate, which
 * must not exceed what the kernel has counted for the disk.
 */
function scaledTo(bytesMax: number, apps: DiskWrites['apps']): DiskWrites['apps'] {
  const total = apps.reduce((sum, { bytesPerDay }) => sum + bytesPerDay, 0);
  if (total <= bytesMax) return apps;
  return apps.map(({ name, bytesPerDay }) => ({ name, bytesPerDay: Math.floor((bytesPerDay * bytesMax) / total) }));
}

/**
 * Returns how much each counter grew between two readings. A counter restarts at 0 when its app restarts or its disk is
 * plugged in.
 */
function increasesBetween(earlier: Reading | undefined, later: Reading): readonly Count[] {
  return [...later.counters].map(([source, count]) => {
    const before = earlier?.counters.get(source)?.bytes ?? 0;
    return count.bytes < before ? count : { ...count, bytes: count.bytes - before };
  });
}
