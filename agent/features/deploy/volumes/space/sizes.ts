/** The disk space of this node's volumes and snapshots. */
import { Semaphore } from 'async-mutex';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import { pathOf } from '../sets/contents.ts';
import type { VolumeSpace } from '../public/schemas.ts';
import { limitOf, type LocalSet } from '../sets/local-set.ts';
import type { Parts } from '../sets/parts.ts';
import { growthOf, Trends } from '../public/trends.ts';
import { type Difference, heldBytes } from '../model/snapshot-space.ts';
import { historyOf } from '../model/snapshots.ts';

/** A measurement is valid for this many times its duration, so a large volume is read rarely. */
const VALID_FACTOR = 200;
const VALID_MS_MIN = 10 * SECOND;
const WAIT_MS = 1.5 * SECOND;

export class Sizes {
  readonly #parts: Parts;
  readonly #trends: Trends;
  readonly #queue = new Semaphore(2);
  readonly #validUntil = new Map<string, number>();
  /** The volumes and sets whose size is unknown, because their last measurement failed. */
  readonly #failed = new Set<string>();
  /**
   * Caches the differences between each set's snapshots, keyed by two IDs with a space between them. Snapshots never
   * change.
   */
  readonly #differences = new WeakMap<LocalSet, Map<string, number>>();
  readonly #held = new WeakMap<LocalSet, number>();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#trends = new Trends(parts.platform);
  }

  note(set: LocalSet, volume: string, bytes: number): void {
    this.#trends.note(`${set.id}/${volume}`, bytes);
  }

  /** Returns the space of a set's volumes as last measured. */
  of(set: LocalSet): VolumeSpace[] {
    return Object.entries(set.record.volumes).map(([name, kind]) => {
      const samples = this.#trends.of(`${set.id}/${name}`);
      return {
        service: set.service,
        name,
        bytes: this.#failed.has(`${set.id}/${name}`) ? null : (samples.at(-1)?.bytes ?? null),
        bytesPerDay: growthOf(samples),
        limitBytes: limitOf(set, name),
        snapshots: kind === 'local' ? 0 : set.copy.snapshots.length,
        snapshotBytes: kind === 'local' ? 0 : this.heldBy(set),
      };
    });
  }

  /** Returns the bytes that a set's snapshots hold beyond the newest, as last measured. Null if unknown. */
  heldBy(set: LocalSet): number | null {
    return this.#failed.has(set.id) ? null : (this.#held.get(set) ?? null);
  }

  /**
   * Renews outdated measurements on the holder, and returns the space of the set's volumes. Slow measurements continue
   * in the background.
   */
  async measure(set: LocalSet): Promise<VolumeSpace[]> {
    const volumes = Object.entries(set.record.volumes).map(([name, kind]) =>
      this.#renew(`${set.id}/${name}`, async () => {
        const bytes = await this.#parts.pool.disk.size(pathOf(set, name, kind));
        if (bytes !== null) this.note(set, name, bytes);
      }),
    );
    const all = Promise.all([...volumes, this.measureSnapshots(set)]);
    await Promise.race([all, systemClock.sleep(WAIT_MS, { ref: false })]);
    return this.of(set);
  }

  measureSnapshots(set: LocalSet): Promise<void> {
    return this.#renew(set.id, async () => {
      const ids = historyOf(set.copy.snapshots).map(({ id }) => id);
      this.#held.set(set, await heldBytes(ids, this.differenceIn(set)));
    });
  }

  /** Marks a set's measurements as outdated. Call this after files or snapshots were deleted. */
  expire(set: LocalSet): void {
    this.#held.delete(set);
    for (const key of this.#validUntil.keys()) if (key.startsWith(set.id)) this.#validUntil.delete(key);
  }

  /**
   * Returns a caching function that measures the difference between two of the set's snapshots. Do not call that
   * function on the disk queue.
   */
  differenceIn(set: LocalSet): Difference {
    const { copy, disk } = set;
    const exists = (pair: string): boolean => pair.split(' ').every((id) => copy.snapshots.includes(id));
    const known = new Map([...(this.#differences.get(set) ?? [])].filter(([pair]) => exists(pair)));
    this.#differences.set(set, known);
    return async (id, other) => {
      const pair = `${id} ${other}`;
      const bytes = known.get(pair) ?? (await disk.runExclusive(() => copy.difference(id, other)));
      known.set(pair, bytes);
      return bytes;
    };
  }

  async #renew(key: string, measure: () => Promise<void>): Promise<void> {
    const { clock, log } = this.#parts.platform;
    if (clock.mono() < (this.#validUntil.get(key) ?? -Infinity)) return;
    this.#validUntil.set(key, Infinity);
    await this.#queue.runExclusive(async () => {
      const startedAt = clock.mono();
      this.#failed.delete(key);
      await measure().catch((error: unknown) => {
        this.#failed.add(key);
        log('warning', `the size of the volume ${key} cannot be measured: ${messageOf(error)}`);
      });
      this.#validUntil.set(key, clock.mono() + Math.max(VALID_MS_MIN, VALID_FACTOR * (clock.mono() - startedAt)));
    });
  }
}
