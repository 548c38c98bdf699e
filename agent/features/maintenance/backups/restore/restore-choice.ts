/** Chooses the generations that a restore reads, and finds out whether something newer exists. */
import type { AgentClient } from '#agent/api/client.ts';
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { BackupFolder } from '../format/backup-folder.ts';
import { chooseGeneration, type Chosen } from '../format/choose-generation.ts';
import { newestCopyAt } from '../model/newest-copy.ts';
import type { RestoreReport, RestoreRequest, RestoreSummary } from '../public/restore.ts';
import { SavedState } from '../format/saved-state.ts';
import { type SavedItem, SERVICE } from '../state/manifest.ts';
import { namesSet, serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';

const unlessDamaged = (error: unknown): Promise<never> | undefined =>
  isFault(error, ERROR_CODE.fileStoreBackupUnusable) ? undefined : Promise.reject(error);

/**
 * Opens the newest generation of state up to `asOf` that has the app or its `secret`, or else the newest. Adds damaged
 * generations to `failed`.
 */
export async function chooseState(
  folder: BackupFolder,
  app: string | undefined,
  asOf: number | undefined,
  failed: RestoreReport['failed'],
  secret?: string,
): Promise<SavedState | undefined> {
  const newest = await SavedState.open(folder, asOf, failed).catch((error: unknown) => {
    if (!isFault(error, ERROR_CODE.fileStoreBackupUnusable)) throw error;
    failed.push({ name: 'apps and settings', error: error.message });
    return undefined;
  });
  const isWanted = ({ kind, name, blobs }: SavedItem): boolean =>
    secret === undefined ? kind === SERVICE && name === app : kind === 'secret' && name === secret && blobs.length > 0;
  let saved = app === undefined ? undefined : newest;
  while (saved !== undefined && !saved.manifest.items.some(isWanted))
    saved = await SavedState.open(folder, saved.time - 1, failed).catch(unlessDamaged);
  return saved ?? newest;
}

/**
 * Chooses the generation of the stored files. Restoring an app needs no such generation from that time, because the
 * app's own generation may be kept for longer.
 */
export async function chooseObjects(
  folder: BackupFolder,
  number: number | undefined,
  { app, asOf }: RestoreRequest,
): Promise<Chosen> {
  try {
    return await chooseGeneration(folder, number, asOf);
  } catch (error) {
    const isOfAppByTime = app !== undefined && asOf !== undefined && number === undefined;
    if (!isOfAppByTime || (await chooseState(folder, app, asOf, [])) === undefined) throw error;
    return chooseGeneration(folder, undefined);
  }
}

/** Whether the backup has an intact generation of volumes from `asOf` or earlier. */
export async function hasVolumesAsOf(backup: BackupFolder, asOf: number): Promise<boolean> {
  return (await chooseGeneration(backup.volumes(), undefined, asOf).catch(unlessDamaged)) !== undefined;
}

/**
 * Chooses the newest generation of volumes that contains the `wanted` volume or service, or else the newest generation.
 */
export async function chooseVolumes(
  backup: BackupFolder,
  wanted: string,
  number: number | undefined,
  asOf: number | undefined,
  formerNames: readonly string[] = [],
): Promise<Chosen> {
  const folder = backup.volumes();
  const isWanted = (name: string): boolean =>
    name === wanted || namesSet(wanted, name.split('/')[0] ?? '') || formerNames.includes(name);
  if ((await folder.numbers()).length === 0)
    throw new Fault(errors.storedFileNotFound, `${backup.path} holds no volumes`, {
      next: inTerminal(`See \`robonet backup list ${backup.path}\`.`),
    });
  const newest = await chooseGeneration(folder, number, asOf);
  const skipped: Chosen['skipped'][number][] = [];
  for (let chosen = number === undefined ? newest : undefined; chosen !== undefined;) {
    const { generation } = chosen;
    skipped.push(...chosen.skipped);
    if (generation.entries.some(({ name }) => isWanted(name))) return { generation, skipped };
    chosen = await chooseGeneration(folder, undefined, (generation.time ?? 0) - 1).catch(unlessDamaged);
  }
  return newest;
}

/**
 * Returns the time and place of a backup that is newer than `at`, or null. Looks in this backup, and then at the other
 * targets that the mesh knows.
 */
export async function findNewer(
  client: AgentClient,
  folder: BackupFolder,
  { from, app, volume }: RestoreRequest,
  at: number,
  hasState: boolean,
): Promise<RestoreSummary['newer']> {
  const times = [hasState ? (await chooseState(folder, app, undefined, []))?.time : undefined];
  if (volume !== undefined)
    times.push((await chooseVolumes(folder, volume, undefined, undefined)).generation.time ?? 0);
  else if (app === undefined) times.push((await chooseGeneration(folder, undefined)).generation.time ?? 0);
  const newest = Math.max(...times.map((time) => time ?? 0));
  if (newest > at) return { at: newest, where: from };

  const name = app ?? volume?.split('/')[0];
  const known = await client
    .call('backups.list', {})
    .catch((error: unknown) => (isFault(error) ? [] : Promise.reject(error)));
  const [latest] = known
    .flatMap((backup) => {
      const copiedAt = name === undefined ? backup.lastGood?.at : newestCopyAt(backup, serviceOfSet(name));
      return copiedAt === undefined ? [] : [{ at: copiedAt, where: backup.path }];
    })
    .sort((a, b) => b.at - a.at);
  return latest !== undefined && latest.where !== from && latest.at > at ? latest : null;
}

/**
 * Returns the path of the nested backup of a mesh that was restored from this backup without inheriting its key, if
 * there is one.
 */
export async function findSuccessor(folder: BackupFolder): Promise<string | undefined> {
  const name = (await folder.storage.list('')).find((each) => /^mesh-[0-9a-f]{8}$/.test(each));
  return name && `${folder.path}/${name}`;
}
