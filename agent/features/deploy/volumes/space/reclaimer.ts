/** Deletes snapshots when volumes have nearly filled this node's disk, and returns the pool's free space to that disk. */
import { formatBytes } from '#core/terminal/size.ts';
import { trialOf } from '../public/records.ts';
import { DAY } from '#core/time/time.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalSet } from '../sets/local-set.ts';
import type { LocalVolumes } from '../node/local-volumes.ts';
import type { Parts } from '../sets/parts.ts';
import type { Space } from '../storage/pool.ts';
import type { Sizes } from './sizes.ts';
import { heldBytes, rangeToDelete, type SnapshotRange } from '../model/snapshot-space.ts';
import { historyOf, irreplaceableSnapshots, snapshotsIn } from '../model/snapshots.ts';

/**
 * After a search that frees nothing, the next search waits this many times its duration, unless the free space halves.
 */
const PAUSE_FACTOR = 50;

export class Reclaimer {
  readonly #parts: Parts;
  readonly #local: LocalVolumes;
  readonly #sizes: Sizes;
  #pause = { until: -Infinity, freeBytes: 0 };
  /**
   * The last service whose snapshots were deleted because it had filled the disk. Its remaining snapshots no longer
   * show what it had added.
   */
  #cause: { readonly set: LocalSet; readonly addedBytes: number; readonly at: number } | undefined;
  /**
   * The least space that the pool's image file has taken beyond its contents since the last trim. It starts at
   * -Infinity, so that a new agent always trims.
   */
  #leastSlackBytes = -Infinity;

  constructor(parts: Parts, local: LocalVolumes, sizes: Sizes) {
    this.#parts = parts;
    this.#local = local;
    this.#sizes = sizes;
  }

  /** Returns the pool's free space to its disk. Starts no process unless space in the image file was freed. */
  async trim(): Promise<void> {
    const { pool } = this.#parts;
    if (pool.space === undefined || pool.disk.mountState() !== 'rw') return;
    const { slackBytes, reserveBytes } = pool.space;
    if (slackBytes === undefined) return;
    this.#leastSlackBytes = Math.min(this.#leastSlackBytes, slackBytes);
    const slackBytesMax = Math.min(LIMITS.slackBytesMax, reserveBytes / 2);
    if (slackBytes - this.#leastSlackBytes >= slackBytesMax) await this.#trimNow();
  }

  async #trimNow(): Promise<void> {
    const { pool } = this.#parts;
    await pool.disk.trim();
    this.#leastSlackBytes = (await pool.measure()).slackBytes ?? -Infinity;
  }

  async makeRoom(): Promise<void> {
    const { pool, platform } = this.#parts;
    const startedAt = platform.clock.mono();
    if (pool.space?.isCrowded !== true || pool.disk.mountState() !== 'rw') return;
    if (startedAt < this.#pause.until && pool.space.freeBytes >= this.#pause.freeBytes / 2) return;
    const choice = await this.#choose(pool.space);
    if (choice === undefined) {
      const until = startedAt + PAUSE_FACTOR * (platform.clock.mono() - startedAt);
      this.#pause = { until, freeBytes: pool.space.freeBytes };
      return;
    }
    // Earlier deletions may not have shown their effect yet.
    await this.#trimNow();
    if (!(await pool.measure()).isCrowded) return;
    const { set, range } = choice;
    await set.disk.runExclusive(() => {
      const kept = this.#keptOf(set);
      return set.copy.drop(snapshotsIn(set.copy.snapshots, range, set.record.forks).filter((id) => !kept.includes(id)));
    });
    const text = `snapshots of ${set.service} that held ${formatBytes(range.bytes)} were deleted on ${platform.members.self().name}, because volumes have filled its disk`;
    platform.node.record({ code: 'VOLUME_DISK_LOW', severity: 'warning', text });
    await this.afterDeletion(set);
  }

  async afterDeletion(set: LocalSet): Promise<void> {
    this.#sizes.expire(set);
    await this.#trimNow();
  }

  /**
   * Returns the range of snapshots to propose for a deletion that the owner approves. The range may include the
   * snapshots from before updates.
   */
  propose(set: LocalSet, before: string | undefined): Promise<SnapshotRange | undefined> {
    return this.#rangeOf(set, { kept: [trialOf(set.record)?.snapshot], wantedBytes: Infinity, before });
  }

  /**
   * Chooses which snapshots to delete. The service that has added the most in the last day comes first. Other services
   * lose snapshots only once the reserve is in use.
   */
  async #choose(space: Space): Promise<{ set: LocalSet; range: SnapshotRange } | undefined> {
    const { freeBytes, reserveBytes } = space;
    const now = this.#parts.platform.clock.wall();
    const since = now - DAY;
    const candidates: { set: LocalSet; addedBytes: number }[] = [];
    for (const { set } of this.#local.all().filter((each) => each.set.copy.isLoaded)) {
      const recent = historyOf(set.copy.snapshots).filter(({ at }, index, all) => (all[index + 1]?.at ?? at) >= since);
      const newestFirst = recent.map(({ id }) => id).reverse();
      candidates.push({ set, addedBytes: await heldBytes(newestFirst, this.#sizes.differenceIn(set)) });
    }
    const cause = this.#cause;
    if (cause !== undefined && cause.at >= since && candidates.some(({ set }) => set === cause.set))
      candidates.push(cause);
    const hasAddedShortfall = candidates.some(({ addedBytes }) => addedBytes >= 2 * reserveBytes);
    if (space.isSubvolume && !hasAddedShortfall && !(await this.#parts.pool.takesHalfOfDisk(space))) return undefined;
    const bytesMin = Math.min(LIMITS.freedBytesMin, reserveBytes / 4);
    const choices = [];
    for (const [rank, { set, addedBytes }] of candidates.sort((a, b) => b.addedBytes - a.addedBytes).entries()) {
      const isCause = rank === 0 && addedBytes >= bytesMin;
      if (!isCause && freeBytes >= reserveBytes) break;
      const range = await this.#rangeOf(set, { kept: this.#keptOf(set), wantedBytes: 4 * reserveBytes - freeBytes });
      if (range === undefined || range.bytes < bytesMin) continue;
      if (isCause) {
        if (addedBytes !== this.#cause?.addedBytes) this.#cause = { set, addedBytes, at: now };
        return { set, range };
      }
      choices.push({ set, range });
    }
    return choices.sort((a, b) => b.range.bytes - a.range.bytes)[0];
  }

  #rangeOf(set: LocalSet, request: Parameters<typeof rangeToDelete>[2]): Promise<SnapshotRange | undefined> {
    const { snapshots } = set.copy;
    const kept = [...request.kept, ...irreplaceableSnapshots(snapshots, set.record.forks)];
    const ids = historyOf(snapshots).map(({ id }) => id);
    return rangeToDelete(ids, this.#sizes.differenceIn(set), { ...request, kept });
  }

  #keptOf(set: LocalSet): readonly (string | null | undefined)[] {
    return [...set.keptOnFullDisk(), ...(this.#local.find(set.service)?.holder?.replicator.needed() ?? [])];
  }
}
