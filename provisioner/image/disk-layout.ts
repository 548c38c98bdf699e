/**
 * The disk layout: 4 MiB for boot loaders, a FAT partition that any computer can read, and a root file system that grows on the board. It is built in a plain
 * file, without mounts or loop devices. All ids are fixed, for reproducibility.
 */
import { existsSync } from 'node:fs';
import { open, readdir, readFile, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { assert } from '#core/errors/assert.ts';
import { changeFiles, fatOf, partitionsOf, rootOf } from './partitions.ts';
import { secondsOf } from './recipes.ts';
import { useTool } from './tools.ts';

const MEBIBYTE = 1024 ** 2;
const SECTOR = 512;
/** The output limit for a list of all paths in a system, which has some ten thousand files. */
const PATHS_BYTES_MAX = 64 * MEBIBYTE;
/** The size of the boot code in the first sector. The disk ID and the partition table follow it. */
export const BOOT_CODE_BYTES = 440;
/** The start of the FAT partition in MiB. The space before it is for boot loaders. */
export const FAT_AT_MEBIBYTES = 4;
/** The size of the FAT partition: enough for two kernels with their boot files, and the user's own files. */
const FAT_MEBIBYTES = 256;
/**
 * The free space in the root file system, for the agent and the first minutes, until the file system has grown to fill
 * the disk.
 */
const ROOM_MEBIBYTES = 256;

const DISK_ID = '726f626f';
const ROOT_ID = '726f626f-0000-4000-8000-000000000002';
const HASH_SEED = '726f626f-0000-4000-8000-000000000003';

export interface DiskParts {
  readonly disk: string;
  /** The folder with the root file system's files. `fat` is the folder with the boot partition's files. */
  readonly root: string;
  readonly fat: string;
  /** The timestamp of every file and file system. */
  readonly date: string;
  /**
   * The size of the FAT partition and, below, the free space of the root file system. Both default to a real system's.
   */
  readonly fatMebibytes?: number;
  readonly roomMebibytes?: number;
}

/** Creates a partitioned disk image from the folders of the root and boot file systems. */
export async function layOutDisk({
  disk,
  root,
  fat,
  date,
  fatMebibytes = FAT_MEBIBYTES,
  roomMebibytes = ROOM_MEBIBYTES,
}: DiskParts): Promise<void> {
  const used = Number(
    (await useTool(['du', '--summarize', '--block-size=1M', '--apparent-size', root])).split('\t')[0],
  );
  const rootMebibytes = Math.ceil(used * 1.12) + roomMebibytes;
  const rootAtMebibytes = FAT_AT_MEBIBYTES + fatMebibytes;
  await writeFile(disk, '');
  await truncate(disk, (rootAtMebibytes + rootMebibytes) * MEBIBYTE);
  const table = [
    'label: dos',
    `label-id: 0x${DISK_ID}`,
    `start=${FAT_AT_MEBIBYTES}MiB, size=${fatMebibytes}MiB, type=ef, bootable`,
    `start=${rootAtMebibytes}MiB, size=${rootMebibytes}MiB, type=83`,
  ];
  await useTool(['sfdisk', '--quiet', disk], { stdin: `${table.join('\n')}\n` });
  const seconds = String(secondsOf(date));
  const env = { SOURCE_DATE_EPOCH: seconds, E2FSPROGS_FAKE_TIME: seconds };
  const start = String((FAT_AT_MEBIBYTES * MEBIBYTE) / SECTOR);
  await useTool(
    [
      'mkfs.fat',
      '-F',
      '32',
      '-s',
      String(Math.max(1, fatMebibytes >> 6)),
      '-n',
      'ROBONET',
      '--invariant',
      '--offset',
      start,
      disk,
      String(fatMebibytes * 1024),
    ],
    { env },
  );
  const { fatAt, rootAt } = await partitionsOf(disk);
  await copyToFat(fatOf(disk, fatAt), fat, date);
  const features = '^metadata_csum_seed,^orphan_file';
  const details = `hash_seed=${HASH_SEED},offset=${String(rootAtMebibytes * MEBIBYTE)},root_owner=0:0,lazy_itable_init=1`;
  const words = [
    '-q',
    '-t',
    'ext4',
    '-L',
    'robonet-root',
    '-U',
    ROOT_ID,
    '-O',
    features,
    '-E',
    details,
    '-d',
    root,
    disk,
    `${rootMebibytes}M`,
  ];
  await setTimes(root, date);
  await useTool(['mke2fs', ...words], { env });
  await settleTimes(rootOf(disk, rootAt), root, date);
  await startFromBios(disk, join(root, 'boot/bios'));
}

/** Put the files of a folder on a FAT partition, in the order of their names. */
export async function copyToFat(partition: string, folder: string, date: string): Promise<void> {
  await setTimes(folder, date);
  for (const name of (await readdir(folder)).sort())
    await useTool(['mcopy', '-s', '-m', '-o', '-i', partition, join(folder, name), '::/']);
}

/** Clamps all modification times to the image's date. */
async function setTimes(folder: string, date: string): Promise<void> {
  const seconds = `@${String(secondsOf(date))}`;
  await useTool([
    'find',
    folder,
    '-newermt',
    seconds,
    '-exec',
    'touch',
    '--no-dereference',
    `--date=${seconds}`,
    '{}',
    '+',
  ]);
}

/**
 * Sets every file's change and access time in the root file system to the image's date. mke2fs copies those times, and
 * they cannot be set beforehand.
 */
async function settleTimes(partition: string, root: string, date: string): Promise<void> {
  const paths = await useTool(['find', root, '-mindepth', '1', '-printf', '/%P\\n'], {
    outputBytesMax: PATHS_BYTES_MAX,
  });
  const orders = paths
    .trimEnd()
    .split('\n')
    .flatMap((path) => ['ctime', 'atime'].map((time) => `sif "${path}" ${time} @${String(secondsOf(date))}`));
  await changeFiles(partition, orders, date);
}

/** Writes GRUB's BIOS boot sector and core image, which are built for exactly these offsets. Board images have none. */
async function startFromBios(disk: string, folder: string): Promise<void> {
  if (!existsSync(folder)) return;
  const boot = await readFile(join(folder, 'boot.img'));
  const core = await readFile(join(folder, 'core.img'));
  assert(
    core.length < FAT_AT_MEBIBYTES * MEBIBYTE - SECTOR,
    'the start program for a BIOS ends before the first partition',
  );
  const target = await open(disk, 'r+');
  try {
    await target.write(boot, 0, BOOT_CODE_BYTES, 0);
    await target.write(core, 0, core.length, SECTOR);
  } finally {
    await target.close();
  }
}
