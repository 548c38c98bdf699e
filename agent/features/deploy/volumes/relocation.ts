/** The volumes' part in a move to another data disk. */
import { SECOND } from '#core/time/time.ts';
import type { VolumeRelocation } from './contract.ts';
import { POOL_COPY } from './disk/pool-copy.ts';
import type { LocalVolumes } from './local-volumes.ts';
import type { Parts } from './parts.ts';
import { isEmpty } from './records.ts';

const LOCK_WAIT_MS = 60 * SECOND;

/** Runs `work` while it holds something. */
type Hold = (work: () => Promise<void>) => Promise<unknown>;

export function relocationOf({ platform, pool }: Parts, local: LocalVolumes): VolumeRelocation {
  const { clock, machine, workloads } = platform;
  const isUsed = (): boolean => pool.isUsed && workloads.services.hasSystemd();
  const isBusy = (): boolean =>
    local.all().some(({ holder, set }) => holder && (holder.activity !== null || set.record.trial !== undefined));
  return {
    folder: () => (isUsed() ? pool.folder() : undefined),
    missingFolder: () => (isUsed() ? pool.missingFolder() : undefined),
    heldServices: () => local.all().flatMap(({ holder, set }) => (holder && !isEmpty(set.record) ? [set.service] : [])),
    copyPool: async (folder, isFinal, signal) => {
      if (!pool.exists) return;
      await pool.open();
      // Loading undoes an interrupted transfer.
      if (isFinal) for (const { set } of local.all()) await set.copy.loadLists();
      await machine.use(POOL_COPY).copy(folder, await pool.sizeIn(folder), isFinal, signal);
    },
    untilIdle: async (signal) => {
      await Promise.all(local.all().map(({ set }) => set.disk.run(() => Promise.resolve())));
      while (isBusy()) await clock.sleep(SECOND, { signal });
    },
    whileStopped: async (copy, commit) => {
      if (!workloads.services.hasSystemd()) return copy().then(commit);
      const standbys: Hold[] = [];
      const holders: Hold[] = [];
      for (const { set, holder } of local.all())
        if (holder === undefined) standbys.push((work) => set.disk.run(work));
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

/** Takes all holds at once. Throws without running `work` if one fails, or `overdue` resolves first. */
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
