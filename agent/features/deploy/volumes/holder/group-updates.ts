/**
 * The holder's part in an update that leaves some containers running (docs/internals/updates.md#groups). The epoch, the
 * fence and the sync gate stay as they are, and a group's volumes are restored in place.
 */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { completeStandbysOf, withCompleteStandbys } from '../lease/completeness.ts';
import { compareSnapshots } from '../model/snapshots.ts';
import type { Update } from '../public/interfaces.ts';
import { type UpdateGroup, type VolumeSet, volumesOfKind, withoutTrial, withoutUpdate } from '../public/records.ts';
import { parseSnapshot } from '../public/snapshot-id.ts';
import { fetchSnapshot } from '../replication/fetch.ts';
import type { Replicator } from '../replication/replicator.ts';
import { missing, openLive, pathOf } from '../sets/contents.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { whileFoldersClosed } from '../sets/parts.ts';
import { withBegunUpdate, withFailedUpdate, withKeptUpdate } from './update-records.ts';

interface Host {
  readonly replicator: Replicator;
  /** Stops the service and turns its nested subvolumes into folders, if one is in these volumes. */
  flattenWithin(volumes: readonly string[]): Promise<void>;
}

export class GroupUpdates {
  readonly #set: LocalSet;
  readonly #host: Host;
  /** The trial during which each checkpoint was taken, by the checkpoint's snapshot. */
  readonly #trialsAt = new Map<string, NonNullable<VolumeSet['groupTrial']>>();

  constructor(set: LocalSet, host: Host) {
    this.#set = set;
    this.#host = host;
  }

  /** Returns the volumes of the group that is on trial to their snapshot. Can be repeated after any step. */
  async undo(): Promise<void> {
    const set = this.#set;
    const trial = set.record.groupTrial;
    if (trial === undefined) return;
    const { snapshot, group, changed = group.containers } = trial;
    const volumes = this.#replicated(group.volumes);
    await this.#stop(volumes.length === 0 ? changed : group.containers);
    // Until they stopped, the containers could still make the agent keep their data.
    if (set.record.groupTrial === undefined) return;
    if (volumes.length > 0 && !(await this.#fetch(snapshot))) return this.#endWithoutSnapshot();
    // After a crash, a container's own layer may have changes to a mounted file that its volume does not show.
    const written = set.mayHaveFilesBeside ? volumes : await this.#writtenSince(snapshot, volumes);
    if (written.length === 0) return set.edit(withoutTrial);
    await set.disk.runExclusive(async () => {
      await openLive(set);
      await this.#host.replicator.snapshot('undo');
      await this.#restore(snapshot, written, withoutTrial);
    });
  }

  /**
   * Call this on the disk queue, just after a checkpoint's snapshot was taken. A group that is still on trial has
   * exchanged no data with the other containers, so its volumes from before the trial match theirs in that snapshot.
   */
  async onCheckpoint(snapshot: string): Promise<void> {
    const { record, copy } = this.#set;
    const { replicator } = this.#host;
    for (const id of this.#trialsAt.keys()) if (!copy.snapshots.includes(id)) this.#trialsAt.delete(id);
    if (record.groupTrial === undefined || record.groupTrial.snapshot === snapshot) return;
    this.#trialsAt.set(snapshot, record.groupTrial);
    // A checkpoint after the trial must get another id, or a backup would take the group's volumes for unchanged.
    await replicator.snapshot(undefined, true);
  }

  /** Returns the snapshot from which a volume of a checkpoint is read, so that no backup or export gets data on trial. */
  sourceOf(volume: string, snapshot: string): string {
    const trial = this.#trialsAt.get(snapshot);
    return trial?.group.volumes.includes(volume) === true ? trial.snapshot : snapshot;
  }

  /** Begins an update on the group's volumes as they are in `snapshot`. */
  async beginOn(snapshot: string, group: UpdateGroup, update: Update): Promise<void> {
    const set = this.#set;
    const { from, to, setsAside = false } = update;
    await fetchSnapshot(set, snapshot);
    await this.#stop(group.containers);
    await this.#host.flattenWithin(group.volumes);
    const written = await this.#writtenSince(snapshot, this.#replicated(group.volumes));
    const begin = async (): Promise<void> => {
      const present = await this.#host.replicator.snapshot();
      if (setsAside && written.length > 0) await this.#setAside(present, written);
      // If the restore is interrupted, the undo of this trial completes it.
      const groupTrial = { snapshot, from: to, to: from ?? '', group };
      await set.edit((record) => ({ ...withoutUpdate(record), groupTrial }));
      await this.#restore(snapshot, written, (record) =>
        withBegunUpdate(record, { snapshot: present, from, to }, update),
      );
    };
    await whileFoldersClosed(set, false, () => set.disk.runExclusive(begin), written);
  }

  /** Stops the changed containers of a kept update, and records its failure; see `Volumes.failUpdate`. */
  async fail(changed: readonly string[], hasReachedOthers: boolean): Promise<void> {
    const set = this.#set;
    await this.#stop(changed);
    const kept = set.record.keptUpdate;
    if (kept === undefined) return;
    const own = hasReachedOthers ? undefined : kept.group?.volumes;
    const written = await this.#writtenSince(kept.snapshot, this.#replicated(own ?? Object.keys(set.record.volumes)));
    await set.edit((record) => withFailedUpdate(record, written.length > 0, hasReachedOthers));
  }

  #stop(containers: readonly string[]): Promise<void> {
    return this.#set.parts.platform.workloads.services.stopContainers(this.#set.workload, containers);
  }

  #replicated(volumes: readonly string[]): readonly string[] {
    return volumesOfKind(this.#set.record, 'replicated').filter((name) => volumes.includes(name));
  }

  /** Returns false if no reachable node has the snapshot. */
  #fetch(snapshot: string): Promise<boolean> {
    return fetchSnapshot(this.#set, snapshot).then(
      () => true,
      (error: unknown) => (isFault(error, ERROR_CODE.volumeNotFound) ? false : Promise.reject(error)),
    );
  }

  /**
   * Ends a trial on a node that took over without its snapshot. A copy from before that snapshot has nothing to undo.
   * About a later copy, the owner decides.
   */
  #endWithoutSnapshot(): Promise<void> {
    return this.#set.edit((record) => {
      const { groupTrial, base } = record;
      if (groupTrial === undefined) return record;
      const isOlder = base !== null && compareSnapshots(parseSnapshot(base), parseSnapshot(groupTrial.snapshot)) < 0;
      return isOlder ? withoutTrial(record) : withFailedUpdate(withKeptUpdate(record, groupTrial, ''), true);
    });
  }

  /** Returns those of the volumes that may differ from the snapshot. */
  async #writtenSince(snapshot: string, volumes: readonly string[]): Promise<readonly string[]> {
    const set = this.#set;
    const { disk } = set.parts.pool;
    await set.disk.runExclusive(() => openLive(set));
    const written: string[] = [];
    for (const name of volumes) {
      const earlier = `${set.copy.snapshotPath(snapshot)}/${name}`;
      const isSame =
        (await disk.hasVolume(earlier)) &&
        (await disk.fingerprint(earlier)) === (await disk.fingerprint(pathOf(set, name, 'replicated')));
      if (!isSame) written.push(name);
    }
    return written;
  }

  /** Keeps the present contents until the owner deletes them. Call this on the disk queue. */
  async #setAside(present: string, volumes: readonly string[]): Promise<void> {
    const { copy, record, parts, service } = this.#set;
    const { epoch } = record;
    const wall = parseSnapshot(present).at;
    const kept = await copy.snapshot({ epoch, wall, volumes, needed: copy.snapshots, label: 'unreplicated' });
    if (kept === undefined) throw missing(service, 'one of its volumes');
    const text = `the newer data of ${service} is set aside as snapshot ${kept}`;
    parts.platform.node.record({ code: 'VOLUME_CHANGES_KEPT', severity: 'warning', text });
  }

  /**
   * Restores the volumes, and then changes the record. A standby stays complete only if it has the result, because it
   * would otherwise take over with the undone data. Call this on the disk queue.
   */
  async #restore(snapshot: string, volumes: readonly string[], end: (record: VolumeSet) => VolumeSet): Promise<void> {
    const set = this.#set;
    const { replicator } = this.#host;
    await whileFoldersClosed(set, true, () => set.copy.restoreVolumes(set.record.epoch, snapshot, volumes), volumes);
    const restored = await replicator.snapshot(undefined, true);
    await Promise.allSettled(completeStandbysOf(set.record).map((node) => replicator.flush(node)));
    replicator.sendAll();
    await set.edit((record) =>
      withCompleteStandbys(
        end(record),
        completeStandbysOf(record).filter((node) => replicator.has(node, restored)),
      ),
    );
  }
}
