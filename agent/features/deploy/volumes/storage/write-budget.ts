/**
 * Counts what replication writes to the disk of this node's volumes, and limits how often it may write to an SD card.
 */
import { openFacts } from '#agent/lib/facts/facts-root.ts';
import { disksUnder, isCard } from '#agent/lib/facts/storage.ts';
import type { Platform, Sample } from '#agent/platform/feature.ts';
import { settings } from '../public/schemas.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import { BudgetShares, type Operation, OVERHEAD_BYTES } from '../model/pacing.ts';

interface Disk {
  readonly folder: string;
  readonly name: string;
  readonly isCard: boolean;
}

export class WriteBudget {
  readonly #platform: Platform;
  readonly #folderOf: () => string | undefined;
  readonly #shares = new BudgetShares();
  readonly #writtenBytes = new Map<string, number>();
  #disk: Disk | undefined;

  constructor(platform: Platform, folderOf: () => string | undefined) {
    this.#platform = platform;
    this.#folderOf = folderOf;
  }

  /** Returns the replication window that this node's disk can afford; see `BudgetShares.windowMs`. */
  windowMs(isAdded = false): number {
    const { config, clock } = this.#platform;
    const { disk } = config.read(settings);
    const isLimited = disk === 'auto' ? this.#findDisk()?.isCard === true : disk === 'card';
    return isLimited ? this.#shares.windowMs(clock.mono(), isAdded) : LIMITS.roundMs;
  }

  /** Counts an operation against the budget. `dataBytes` is the app's own data, which counts only in the metric. */
  charge(service: string, operation: Operation, dataBytes = 0): void {
    this.#shares.charge(service, operation, this.#platform.clock.mono());
    this.#writtenBytes.set(service, (this.#writtenBytes.get(service) ?? 0) + OVERHEAD_BYTES[operation] + dataBytes);
  }

  /**
   * Takes one snapshot of a burst from the reserve, or returns false if that is used up; see
   * `BudgetShares.takeReserve`.
   */
  takeReserve(): boolean {
    return this.#shares.takeReserve(this.#platform.clock.mono());
  }

  samples(): readonly Sample[] {
    return [...this.#writtenBytes].map(([service, value]) => ({
      name: 'robonet_volume_written_bytes_total',
      help: "Estimate of what snapshots and copies of a service's volumes have written on this node.",
      type: 'counter',
      value,
      labels: { service, disk: this.#findDisk()?.name ?? '' },
    }));
  }

  #findDisk(): Disk | undefined {
    const folder = this.#folderOf();
    if (folder === undefined || folder === this.#disk?.folder) return this.#disk;
    const facts = openFacts(this.#platform.settings.facts ?? null);
    const names = disksUnder(facts, folder);
    this.#disk = { folder, name: names[0] ?? '', isCard: names.some((name) => isCard(facts, name)) };
    return this.#disk;
  }
}
