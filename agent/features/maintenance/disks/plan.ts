/** What a move copies, and whether it may begin. */
import { statfsSync } from 'node:fs';
import { join } from 'node:path';
import type { VolumeRelocation } from '#agent/features/deploy/volumes/public/interfaces.ts';
import type { MovePlan } from '#agent/features/storage/objects/contract.ts';
import { isSameFolder } from '#agent/features/storage/objects/public/same-folder.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { DiskMove, MoveRequest } from '#agent/platform/state/data-disk.ts';
import { IMAGES_FOLDER } from '#agent/platform/workloads/image-storage.ts';
import { PODMAN_STORAGE } from '#agent/platform/workloads/service-manager.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { DISKS, type FolderCopy } from './port.ts';
import type { Device } from './public/schemas.ts';
import { refusal, mountPointOf } from './public/use-disk.ts';

/** The statfs(2) types of the file systems that can hold container images: ext4, XFS and btrfs. */
const TYPES_FOR_IMAGES = [0xef53, 0x58465342, 0x9123683e];
/** The statfs(2) types of the file systems that keep no file owners: FAT, exFAT, NTFS and FUSE. */
const TYPES_WITHOUT_OWNERS = [0x4d44, 0x2011bab0, 0x5346544e, 0x7366746e, 0x65735546];
/** The margin on the space that a move needs, for the file system's own data and for what apps write meanwhile. */
const SPACE_FACTOR = 1.1;
/** The least share of a disk that is free after it was formatted. */
const FORMATTED_SHARE = 0.95;
/** The least space that a new disk needs, for an empty btrfs pool and its reserve. */
const POOL_BYTES_MIN = 200 * 2 ** 20;

export interface Plan extends MovePlan {
  readonly kind: DiskMove['kind'];
  readonly hasImages: boolean;
}

export const volumesOf = async (platform: Platform): Promise<VolumeRelocation> =>
  (await platform.use('volumes')).relocation();

export const volumesFolderOn = ({ dataDisk }: Platform, path: string | null): string =>
  join(dataDisk.folderOn(path, 'volumes'), 'data');

export function freeBytesOn({ stateDirectory }: Platform, path: string | null): number {
  const { bavail, bsize } = statfsSync(path ?? stateDirectory);
  return bavail * bsize;
}

/** Returns the folders of volumes and container images that exist and are not in their new place yet. */
export async function copiesFor(platform: Platform, path: string | null, hasImages: boolean): Promise<FolderCopy[]> {
  const { dataDisk } = platform;
  const volumes = await volumesOf(platform);
  const copies: FolderCopy[] = [];
  const add = (kind: FolderCopy['kind'], from: string | undefined, to: string): void => {
    const isSame =
      from === to || (from !== undefined && ![from, to].includes(PODMAN_STORAGE) && isSameFolder(from, to));
    if (from !== undefined && !isSame) copies.push({ kind, from, to });
  };
  const images = dataDisk.choice?.hasImages === true ? dataDisk.folder(IMAGES_FOLDER) : PODMAN_STORAGE;
  add('images', images, hasImages ? dataDisk.folderOn(path, IMAGES_FOLDER) : PODMAN_STORAGE);
  const hasNoVolumes = volumes.missingFolder() !== undefined && dataDisk.folder('volumes') === undefined;
  add('volumes', hasNoVolumes ? undefined : volumes.folder(), volumesFolderOn(platform, path));
  return copies;
}

/** Plans a move, and throws if the new disk is unsuitable or too small. Changes nothing. */
export async function planMove(platform: Platform, { path, replace }: MoveRequest): Promise<Plan> {
  const { api, dataDisk, machine, stateDirectory } = platform;
  const store = await api.call('objects.plan-move', { path, replace });
  const withoutSource = path !== null && dataDisk.isChosenAt(path) ? 'adopt' : 'replace';
  const kind = store.from === null ? withoutSource : 'copy';
  if (kind === 'copy' && !replace) await requireVolumes(platform);

  const { type } = statfsSync(path ?? stateDirectory);
  const suitsImages = path !== null && TYPES_FOR_IMAGES.includes(type);
  const hasImages = suitsImages && (await movesImages(platform));
  const copies = await copiesFor(platform, path, hasImages);
  const place = path ?? 'the system disk';
  if (TYPES_WITHOUT_OWNERS.includes(type) && copies.some((copy) => copy.kind === 'volumes'))
    throw refusal(`the file system of ${place} cannot hold volumes`, 'Use a disk with ext4, XFS or btrfs.');

  const bytes = store.bytes + (await machine.use(DISKS).size(copies.map(({ from }) => from)));
  const isResumed = dataDisk.move !== null && (dataDisk.move.to?.path ?? null) === path;
  if (!isResumed) requireRoom(place, freeBytesOn(platform, path), bytes);
  return { ...store, bytes, kind, hasImages };
}

/** Throws if `planMove` would refuse the disk once it is erased. */
export async function checkBeforeErasing(platform: Platform, disk: Device, replace: boolean): Promise<void> {
  if (!replace) await requireVolumes(platform);
  const copies = await copiesFor(platform, mountPointOf(disk.id), await movesImages(platform));
  const folders = [platform.dataDisk.folder('objects'), ...copies.map(({ from }) => from)];
  const bytes = await platform.machine.use(DISKS).size(folders.filter((folder) => folder !== undefined));
  requireRoom(`the disk ${disk.name}`, disk.bytes * FORMATTED_SHARE, Math.max(bytes, POOL_BYTES_MIN));
}

async function movesImages({ dataDisk, machine }: Platform): Promise<boolean> {
  return dataDisk.choice?.hasImages === true || machine.use(DISKS).mayMoveImages();
}

async function requireVolumes(platform: Platform): Promise<void> {
  const missing = (await volumesOf(platform)).missingFolder();
  if (missing !== undefined)
    throw refusal(
      `the volumes in ${missing} are missing`,
      advise`Mount their disk. ${inTerminal('If it is gone for good, add --replace.')}`,
    );
}

function requireRoom(place: string, freeBytes: number, bytes: number): void {
  if (bytes * SPACE_FACTOR > freeBytes)
    throw refusal(
      `${place} has room for ${formatBytes(freeBytes)}, and this node's data needs ${formatBytes(bytes * SPACE_FACTOR)}`,
      'Free space, or choose a larger disk.',
    );
}
