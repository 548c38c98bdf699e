/** Finds the folders of volumes on this machine's disks that the node does not use. */
import { existsSync, statSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { Platform } from '#agent/platform/feature.ts';
import { STATE_DIRECTORY } from '#agent/platform/host/paths.ts';
import { volumePool } from '#provisioner/target/paths.ts';

interface Mounts {
  /** Each installation's folder on a mounted disk. */
  readonly roots: readonly string[];
  /** The folder of the image that is mounted as the pool. */
  readonly pool?: string | undefined;
}

/** Returns the unused folders of volumes on this machine's disks, most recently created first. */
export async function findOldFolders(platform: Platform): Promise<readonly string[]> {
  // An agent with another state directory looks only at its own data disk, or it would find the live volumes of the
  // installed agent.
  const mounts: Mounts = platform.stateDirectory === STATE_DIRECTORY ? await readMounts() : { roots: [] };
  const chosen = platform.dataDisk.status();
  const onDataDisk = 'path' in chosen ? await foldersIn(join(chosen.path, 'robonet')) : [];
  // Both disks of a move have a folder that is not in use.
  if (platform.dataDisk.move !== null) return [];
  const roots = [...onDataDisk.toSorted(), ...mounts.roots];
  if (roots.length === 0) return [];
  // A folder can be visible under several mounts.
  const seen = new Set([folderInUse(platform), mounts.pool].map(identityOf));
  const found: string[] = [];
  for (const folder of roots.map((root) => join(root, 'volumes', 'data'))) {
    const identity = identityOf(folder);
    const hasData = ['pool.img', 'pool', 'local'].some((name) => existsSync(join(folder, name)));
    const isPartialCopy = existsSync(join(folder, 'incomplete'));
    if (identity !== undefined && hasData && !isPartialCopy && !seen.has(identity)) found.push(folder);
    seen.add(identity);
  }
  return found.sort((a, b) => statSync(b).birthtimeMs - statSync(a).birthtimeMs);
}

/**
 * Describes an unused folder of volumes. A folder that this node has written may be newer than the folder in use, as
 * when a replaced disk returns.
 */
export function describeOldFolder({ dataDisk }: Platform, folder: string): string {
  const disk = resolve(folder, '../../../..');
  return folder.startsWith(dirname(dataDisk.folderOn(disk, 'volumes')))
    ? `${folder} has volumes of this node that are not in use, and may have newer data`
    : `${folder} has volumes of an earlier installation`;
}

/**
 * Returns the folder in use, as `Pool.folder` chooses it: the recorded folder, or the data disk's folder while that is
 * missing.
 */
function folderInUse({ dataDisk, state }: Platform): string | undefined {
  const recorded = state.file({ name: 'location.json', isCache: true }).readJson(String).value;
  if (recorded !== undefined && !dataDisk.hasVolumes && existsSync(recorded)) return recorded;
  const chosen = dataDisk.folder('volumes');
  return chosen === undefined ? undefined : join(chosen, 'data');
}

/**
 * Finds the installations' folders on all mounted disks, and the mounted pool. A data disk is a mount point or a folder
 * in one.
 */
async function readMounts(): Promise<Mounts> {
  const table = await readFile('/proc/self/mounts', 'utf8').catch(() => '');
  const mounts = [...table.matchAll(/^\/dev\/\S+ (\/(?!(?:run\/robonet|var|tmp|etc|usr|boot|snap)\b)\S+) /gm)].map(
    ([, path = '']) => path.replaceAll('\\040', ' '),
  );
  const disks = [...mounts, ...(await Promise.all(mounts.map(foldersIn))).flat()];
  const roots = (await Promise.all([...new Set(disks)].map((disk) => foldersIn(join(disk, 'robonet'))))).flat();
  const loop = new RegExp(`^/dev/(loop\\d+) ${volumePool} `, 'm').exec(table)?.[1];
  if (loop === undefined) return { roots };
  const pool = await readFile(`/sys/block/${loop}/loop/backing_file`, 'utf8').then(dirname, () => undefined);
  return { roots, pool };
}

/** Returns a folder's device and inode numbers. Undefined unless the folder exists and belongs to root. */
function identityOf(folder: string | undefined): string | undefined {
  if (folder === undefined || !existsSync(folder)) return undefined;
  const { uid, dev, ino } = statSync(folder);
  return uid === 0 ? `${String(dev)}:${String(ino)}` : undefined;
}

async function foldersIn(folder: string): Promise<readonly string[]> {
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => []);
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(folder, name));
}
