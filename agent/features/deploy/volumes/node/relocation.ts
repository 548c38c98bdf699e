/** The volumes' part in a move to another data disk. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import type { VolumeRelocation } from '../public/interfaces.ts';
import { POOL_COPY, type PoolDamage } from '../disk/pool-copy.ts';
import { type LocalSet } from '../sets/local-set.ts';
import type { LocalVolumes } from './local-volumes.ts';
import { mendFiles, type Mending } from '../holder/mending.ts';
import { nameOf, type Parts, reportOf } from '../sets/parts.ts';
import type { VolumeLoss, BackedUpFiles } from '../public/relocation.ts';
import { trialOf, folderNameOf, isEmpty } from '../public/records.ts';
import { newestOf } from '../model/snapshots.ts';

const LOCK_WAIT_MS = 60 * SECOND;

/** Acquires a lock, runs `work`, and releases the lock. */
type Hold = (work: () => Promise<void>) => Promise<unknown>;

export function relocationOf(
  { platform, pool }: Parts,
  local: LocalVolumes,
  fromBackup: BackedUpFiles,
): VolumeRelocation {
  const { clock, machine, workloads } = platform;
  const isUsed = (): boolean => pool.isUsed && workloads.services.hasSystemd();
  const isBusy = (): boolean =>
    local.all().some(({ holder, set }) => holder && (holder.activity !== null || trialOf(set.record) !== undefined));
  return {
    folder: () => (isUsed() ? pool.folder() : undefined),
    missingFolder: () => (isUsed() ? pool.missingFolder() : undefined),
    heldServices: () => local.all().flatMap(({ holder, set }) => (holder && !isEmpty(set.record) ? [set.service] : [])),
    copyPool: async (folder, isFinal, rescue) => {
      if (!pool.exists) return [];
      await pool.open();
      if (isFinal) await settleCopies(local);
      for (;;) {
        const sets = local.all().map(({ set }) => set);
        const soleCopies = sets.filter(isSoleCopy).map(copyNameOf);
        const pass = { bytes: await pool.sizeIn(folder), isFinal, soleCopies };
        const damage = await machine.use(POOL_COPY).copy(folder, pass, rescue.signal);
        const unreadable = damage.filter(({ kind }) => kind === 'unreadable');
        if (unreadable.length === 0) return lossesOf(sets, damage);
        for (const each of unreadable) await mendLive(local, each, { ...rescue, fromBackup });
      }
    },
    mendLocal: async (rescue) => {
      let hasMended = false;
      for (const { set, holder } of local.all())
        if (holder !== undefined && (await mendFiles(set, holder, 'local', { ...rescue, fromBackup })))
          hasMended = true;
      return hasMended;
    },
    untilIdle: async (signal) => {
      await Promise.all(local.all().map(({ set }) => set.disk.runExclusive(() => Promise.resolve())));
      while (isBusy()) await clock.sleep(SECOND, { signal });
    },
    whileStopped: async (copy, commit) => {
      if (!workloads.services.hasSystemd()) return copy().then(commit);
      const standbys: Hold[] = [];
      const holders: Hold[] = [];
      for (const { set, holder } of local.all())
        if (holder === undefined) standbys.push((work) => set.disk.runExclusive(work));
        else holders.push((work) => holder.whileStopped('moving to another disk', work));
      const overdue = clock.sleep(LOCK_WAIT_MS, { ref: false });
      const change = (): Promise<void> => copy().then(() => pool.changeFolder(commit));
      pool.isMoving = true;
      try {
        // No app stops while a standby may still take long over a transfer.
        await holdAll(standbys, () => holdAll(holders, change), overdue);
      } finally {
        pool.isMoving = false;
      }
    },
    end: async () => {
      await pool.untilRead();
      if (!isUsed() || !pool.exists) return;
      await pool.open();
      await machine.use(POOL_COPY).end();
    },
  };
}

const copyNameOf = (set: LocalSet): string => folderNameOf(set.service, set);
const isSoleCopy = ({ record, self }: LocalSet): boolean => record.holder === self && record.standbys.length === 0;

/**
 * Loads each copy, and takes a snapshot on each holder, before the final pass. A holder's newest snapshot is then as
 * intact as its live subvolume, so no standby seems ahead.
 */
async function settleCopies(local: LocalVolumes): Promise<void> {
  for (const { set, holder } of local.all()) {
    // Loading undoes an interrupted transfer.
    await set.copy.loadLists();
    if (set.currentPath === undefined) continue;
    // A holder that has lost a volume moves what it has.
    await holder?.snapshotOfStopped().catch((error: unknown) => {
      if (!isFault(error, ERROR_CODE.volumeDataUnavailable)) throw error;
    });
  }
}

async function mendLive(local: LocalVolumes, { copy, name }: PoolDamage, rescue: Mending): Promise<void> {
  const { set, holder } = local.all().find((each) => copyNameOf(each.set) === copy) ?? {};
  const hasMended = set !== undefined && holder !== undefined && (await mendFiles(set, holder, 'replicated', rescue));
  if (!hasMended) throw new Error(`${copy}/${name} cannot be read, and no damaged file is the cause`);
}

/**
 * Converts the damage of a pass to losses. A standby gets its copy again, so it loses only older snapshots. Throws if
 * the standby may have the only usable copy.
 */
async function lossesOf(sets: readonly LocalSet[], damage: readonly PoolDamage[]): Promise<VolumeLoss[]> {
  const losses: VolumeLoss[] = [];
  for (const { kind, copy, name } of damage) {
    const set = sets.find((each) => copyNameOf(each) === copy);
    const isNewestOfStandby = set?.record.standbys.includes(set.self) && name === newestOf(set.copy.snapshots)?.id;
    if (set !== undefined && isNewestOfStandby === true) await requireIntactHolder(set);
    else if (kind !== 'unreadable') losses.push({ service: copy.slice(0, copy.lastIndexOf('.')), kind, name });
  }
  return losses;
}

async function requireIntactHolder({ parts, service, record }: LocalSet): Promise<void> {
  const report = await reportOf(parts, record.holder, service);
  if (report !== undefined && report.damage === undefined && report.failure === null) return;
  throw new Error(`its copy of ${service} is damaged, and ${nameOf(parts, record.holder)} cannot send a new one now`);
}

/**
 * Acquires all locks at once, and runs `work`. Throws without running `work` if one lock fails, or `overdue` resolves
 * first.
 */
async function holdAll(holds: readonly Hold[], work: () => Promise<void>, overdue?: Promise<unknown>): Promise<void> {
  const released = Promise.withResolvers<void>();
  const take = (hold: Hold): Promise<void> =>
    new Promise((resolve, reject) => {
      hold(() => {
        resolve();
        return released.promise;
      }).catch(reject);
    });
  try {
    const taken = Promise.all(holds.map(take)).then(() => true);
    const isTaken = await Promise.race([taken, overdue?.then(() => false) ?? taken]);
    if (!isTaken) throw new Error('a volume is receiving a large copy');
    await work();
  } finally {
    released.resolve();
  }
}
