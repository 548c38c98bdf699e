/**
 * Replaces the contents of a service's volumes. All archives are unpacked beside the present data, and one write of the
 * record switches to them. `finishImport` then moves them into place, also after a power cut.
 */
import { dirname, join } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { asidePathOf, finishImport, kindFor, pathOf, stagedFolderOf } from '../sets/contents.ts';
import { unpackInto } from '../storage/folders.ts';
import type { Holder } from '../holder/holder.ts';
import { handedOver, takenOver } from '../lease/lease.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { type LocalVolumes } from './local-volumes.ts';
import { isAbsent, nameOf, servicePlanOf } from '../sets/parts.ts';
import { refused } from '../public/errors.ts';
import {
  type PendingImport,
  type VolumeKind,
  type VolumeSet,
  volumesOfKind,
  withoutUpdate,
} from '../public/records.ts';
import { serviceOfSet, isNodeSet } from '../public/node-sets.ts';
import { ignoreLostQuorum } from '#agent/platform/store/store.ts';
import { isLinkFailure } from '#agent/platform/calls/resume.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';

export interface Archive {
  readonly name: string;
  /** True if a new volume should be local, unless its service's definition asks for copies. */
  readonly isLocal: boolean;
  /** Opens the archive. Called in the order of the archives, each time after the previous archive has been read. */
  readonly open: () => AsyncIterable<Uint8Array>;
}

/** For each archive, the snapshot or the folder with the earlier contents. */
type Earlier = (string | null)[];

/**
 * Imports archives into a service's volumes on this node. With `mayTakeOver`, this node replaces a holder that is
 * absent, or fills its own set of a global service.
 */
export async function importVolumes(
  local: LocalVolumes,
  name: string,
  archives: readonly Archive[],
  mayTakeOver: boolean,
): Promise<Earlier> {
  const own = local.all().find(({ set, holder }) => holder && set.service.startsWith(`${serviceOfSet(name)}@`));
  const service = mayTakeOver && isNodeSet(name) ? (own?.set.service ?? name) : name;
  await local.create(service);
  const { set } = local.get(service);
  await awaitFormerLease(set);
  const job = new Import(set, archives);
  const takesOver = mayTakeOver && set.record.holder !== set.self;
  const earlier = await (takesOver ? job.takeOver() : job.replace(local.holder(service)));
  // The caller may ask next whether the volumes have standbys.
  await local.find(service)?.holder?.renewal.step().catch(ignoreLostQuorum);
  return earlier;
}

class Import {
  readonly #set: LocalSet;
  readonly #archives: readonly Archive[];
  readonly #id: number;
  /** The epoch whose data the import replaces. */
  readonly #epoch: number;
  readonly #kinds: Record<string, VolumeKind> = {};

  constructor(set: LocalSet, archives: readonly Archive[]) {
    this.#set = set;
    this.#archives = archives;
    this.#id = Math.round(set.parts.platform.clock.now().wall);
    this.#epoch = set.record.epoch;
  }

  replace(holder: Holder): Promise<Earlier> {
    const set = this.#set;
    return holder.whileStopped('importing', async () => {
      // After this write, the switch of an earlier import can no longer take effect, so its files may be deleted.
      await acrossOutages(set, () => set.write((record) => this.#unchanged(record)));
      await acrossOutages(set, () => finishImport(set));
      const replicated = volumesOfKind(set.record, 'replicated');
      const present = replicated.length === 0 ? null : await this.#snapshotUnlessLost(holder);
      const hasLostData = replicated.length > 0 && (present === null || holder.replicator.standbyAhead() !== undefined);
      await this.#stage(present);
      // Take the undo snapshot only now, or refused imports would evict the snapshots that undo earlier imports.
      const undo = present === null ? null : await holder.replicator.snapshot('undo');
      const earlier = await this.#earlier(undo);
      const pending = this.#pending(undo, hasLostData);
      const switched = (record: VolumeSet): VolumeSet =>
        record.pendingImport?.id === this.#id
          ? record
          : this.#switched(handedOver(this.#unchanged(record), set.self, null), pending);
      await acrossOutages(set, () => set.write(switched));
      await acrossOutages(set, () => finishImport(set, pending));
      return earlier;
    });
  }

  /**
   * Imports the archives and becomes the holder in place of an absent one. The former holder keeps the volumes until
   * all archives are here.
   */
  async takeOver(): Promise<Earlier> {
    const set = this.#set;
    this.#requireAbsentHolder();
    const earlier = await set.disk.runExclusive(async () => {
      await this.#stage(null);
      const found = await this.#earlier(null);
      const { value, revision } = await set.read();
      this.#requireAbsentHolder();
      const next = takenOver(this.#unchanged(value), set.self, null);
      set.guard.confirm();
      await set.swap(revision, this.#switched(next, this.#pending(null, true)));
      return found;
    });
    await awaitFormerLease(set);
    await set.disk.runExclusive(() => finishImport(set));
    return earlier;
  }

  async #snapshotUnlessLost(holder: Holder): Promise<string | null> {
    try {
      return await holder.snapshotOfStopped();
    } catch (error) {
      if (isFault(error, ERROR_CODE.volumeDataUnavailable)) return null;
      throw error;
    }
  }

  /**
   * Unpacks the archives beside the present data. The replicated volumes without an archive stay as in the snapshot
   * `present`.
   */
  async #stage(present: string | null): Promise<void> {
    const set = this.#set;
    const { disk } = set.parts.pool;
    const { volumes } = set.record;
    for (const { name, isLocal } of this.#archives) {
      const before = Object.hasOwn(volumes, name) ? volumes[name] : undefined;
      const { copies } = servicePlanOf(set.parts, set.service)?.volumes[name] ?? { copies: isLocal ? 1 : undefined };
      this.#kinds[name] = before ?? (await kindFor(set, name, copies));
    }
    await this.#discard();
    try {
      if (this.#usesPool()) await set.copy.stage(this.#id, present);
      if (present === null) await this.#keepSurvivors();
      for (const { name, open } of this.#archives)
        await unpackInto(disk, join(stagedFolderOf(set, this.#id, this.#kinds[name] ?? 'local'), name), open());
      // The quorum may have been lost during a long upload.
      this.#unchanged((await acrossOutages(set, () => set.read())).value);
    } catch (error) {
      await this.#discard().catch(() => undefined); // the next import tries again
      throw error;
    }
  }

  /**
   * Copies the replicated volumes without an archive into the staged subvolume, because a holder that has lost one
   * volume can take no snapshot of the others.
   */
  async #keepSurvivors(): Promise<void> {
    const set = this.#set;
    const { disk } = set.parts.pool;
    for (const name of volumesOfKind(set.record, 'replicated')) {
      const path = pathOf(set, name, 'replicated');
      if (!Object.hasOwn(this.#kinds, name) && (await disk.hasVolume(path)))
        await disk.createVolume(join(stagedFolderOf(set, this.#id, 'replicated'), name), path);
    }
  }

  /** Deletes what this import or an interrupted one has staged. */
  async #discard(): Promise<void> {
    const set = this.#set;
    await set.parts.pool.disk.deleteFolder(dirname(stagedFolderOf(set, this.#id, 'local')));
    if (!this.#usesPool()) return;
    await set.copy.load();
    await set.copy.dropStaged();
  }

  #usesPool(): boolean {
    return Object.values({ ...this.#set.record.volumes, ...this.#kinds }).includes('replicated');
  }

  #earlier(undo: string | null): Promise<Earlier> {
    const set = this.#set;
    return Array.fromAsync(this.#archives, async ({ name }) => {
      if (this.#kinds[name] === 'replicated') return Object.hasOwn(set.record.volumes, name) ? undo : null;
      const path = pathOf(set, name, 'local');
      return (await set.parts.pool.disk.hasVolume(path)) ? asidePathOf(set, path, this.#id) : null;
    });
  }

  /**
   * Returns the record's entry for this import. Skipping epochs makes the other nodes keep their last snapshot, which
   * may be the newest data.
   */
  #pending(undo: string | null, skipsEpochs: boolean): PendingImport {
    return { id: this.#id, epoch: this.#epoch + (skipsEpochs ? LIMITS.forcedEpochStep : 1), undo };
  }

  /**
   * Returns the record that switches to the imported data. It ends any trial, because undoing that update would also
   * undo the import.
   */
  #switched(record: VolumeSet, pendingImport: PendingImport): VolumeSet {
    const volumes = { ...record.volumes, ...this.#kinds };
    return {
      ...withoutUpdate(record),
      epoch: pendingImport.epoch,
      volumes,
      pendingImport,
      lastImport: pendingImport.id,
    };
  }

  #unchanged(record: VolumeSet): VolumeSet {
    if (record.epoch === this.#epoch) return record;
    throw refused(`the volumes of ${this.#set.service} were moved or restored during the import`, 'Try again.');
  }

  #requireAbsentHolder(): void {
    const { parts, record, service } = this.#set;
    if (!isAbsent(parts, record.holder))
      throw refused(`the volumes of ${service} are on ${nameOf(parts, record.holder)}`, 'Try again.');
  }
}

/**
 * Runs a step, and on a remote device repeats it while it fails for lack of the link. A failed attempt may have taken
 * effect.
 */
async function acrossOutages<Result>(set: LocalSet, step: () => Promise<Result>): Promise<Result> {
  const { clock, members, signal } = set.parts.platform;
  const deadline = clock.now().mono + LIMITS.remoteImportWaitMs;
  for (;;) {
    try {
      return await step();
    } catch (error) {
      if (!isLinkFailure(error)) ignoreLostQuorum(error);
      if (!isRemote(members.self()) || clock.now().mono >= deadline) throw error;
    }
    await clock.sleep(LIMITS.roundMs, { signal });
  }
}

async function awaitFormerLease(set: LocalSet): Promise<void> {
  const { clock, signal } = set.parts.platform;
  for (;;) {
    const { holder, waitMs } = (await acrossOutages(set, () => set.read())).value;
    if (holder !== set.self || waitMs === 0) return;
    await clock.sleep(LIMITS.roundMs, { signal });
  }
}
