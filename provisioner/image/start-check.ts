/**
 * The first-boot check. A truncated card loses the agent first, and a card in the wrong kind of machine runs none of its system. So the check sits at the start
 * of the card, in a second initramfs archive: the recipe's `start/` and the parts of the system that it needs (ADR 0049).
 */
import { mkdir, mkdtemp, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { writeTree } from './base.ts';
import { aligned, cpioOf, type Packed } from './cpio.ts';
import { copyToFat } from './disk-layout.ts';
import { fatOf, partitionsOf, rootOf } from './partitions.ts';
import type { Recipe } from './recipes.ts';
import { driversOf, programsOf, sumsOf } from './start-parts.ts';
import { useTool } from './tools.ts';

/** The name of the first-boot check's initramfs archive on a PC's boot partition, as `grub.cfg` refers to it. */
export const CHECK_NAME = 'robonet-check.img';
const SECTOR = 512;
const WRONG_MACHINE =
  'its card is for a PC (amd64), and this is a Raspberry Pi (arm64). A card for it is made with: provision image raspberry-pi';

/** A disk file and its recipe. */
export interface Built {
  readonly recipe: Recipe;
  readonly disk: string;
}

/** Adds the first-boot check to a finished image. Its root file system must not change afterwards. */
export async function addCheck(image: Built): Promise<void> {
  await addStart(image, image, async (system) => ['robonet/sums', await sumsOf(system)]);
}

/** Adds enough of a Raspberry Pi image to a PC image for a Pi to report the wrong card. */
export async function addWarning(image: Built, raspberryPi: Built): Promise<void> {
  await addStart(image, raspberryPi, () => Promise.resolve(['robonet/wrong-machine', WRONG_MACHINE]));
}

/**
 * Adds the first-boot check to `image`, built from the system in the second image. `task` returns the file that selects
 * the check's job: verifying checksums or showing a wrong-card message.
 */
async function addStart(
  image: Built,
  { recipe, disk }: Built,
  task: (system: string) => Promise<readonly [path: string, text: string]>,
): Promise<void> {
  const work = await mkdtemp(join(dirname(image.disk), '.start-'));
  try {
    const system = join(work, 'system');
    const fat = join(work, 'fat');
    for (const folder of [system, fat]) await mkdir(folder);
    const { fatAt, rootAt } = await partitionsOf(disk);
    await copyOut(rootOf(disk, rootAt), system);
    const texts = [
      await task(system),
      ['robonet/sectors', `${String((await stat(image.disk)).size / SECTOR)}\n`] as const,
    ];
    const files = new Map<string, Packed>([
      ...(await programsOf(system, recipe)),
      ...(await driversOf(system, recipe)),
    ]);
    for (const [path, text] of texts) files.set(path, { bytes: Buffer.from(text), executable: false });
    for (const [path, file] of recipe.start)
      if ('text' in file) files.set(path, { bytes: Buffer.from(file.text), executable: file.executable });
    const archive = gzipSync(cpioOf(files));
    await writeTree(recipe.card, fat);
    if (recipe.boot === 'grub') await writeFile(join(fat, CHECK_NAME), archive);
    else {
      const name = await startFilesName(fatOf(disk, fatAt));
      await useTool(['mcopy', '-s', '-m', '-i', fatOf(disk, fatAt), disk === image.disk ? `::/${name}` : '::/*', fat]);
      await writeFile(join(fat, name), Buffer.concat([aligned(await readFile(join(fat, name))), archive]));
    }
    await copyOneByOne(fatOf(image.disk, (await partitionsOf(image.disk)).fatAt), fat, image.recipe.date);
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

/**
 * Copies a folder's files to a FAT partition in sorted order. mtools would take a subfolder's files in whatever order
 * this machine lists them.
 */
async function copyOneByOne(partition: string, folder: string, date: string): Promise<void> {
  for (const path of (await readdir(folder, { recursive: true })).sort()) {
    if (!(await stat(join(folder, path))).isFile()) continue;
    const alone = await mkdtemp(`${folder}-`);
    await mkdir(join(alone, dirname(path)), { recursive: true });
    await rename(join(folder, path), join(alone, path));
    await copyToFat(partition, alone, date);
  }
}

/**
 * Copies all files of a root file system to a folder. debugfs always exits 0, and the checksum of a partial file would
 * fail every SD card, so any message except about owners is an error.
 */
export async function copyOut(partition: string, folder: string): Promise<void> {
  const script =
    '{ debugfs -R "rdump / \\"$2\\"" "$1" 2>&1 || echo "debugfs failed"; } | sed -E "/^debugfs [0-9]|while changing ownership/d" | sed -n 1p';
  const complaint = (await useTool(['sh', '-c', script, 'sh', partition, folder])).trim();
  if (complaint !== '')
    throw new Fault(ERROR_CODE.imageToolFailed, `the files of the image could not be read: ${complaint}`);
}

async function startFilesName(partition: string): Promise<string> {
  const name = /^initramfs (\S+)/m.exec(await useTool(['mtype', '-i', partition, '::/config.txt']))?.[1];
  if (name === undefined)
    throw new Fault(ERROR_CODE.systemImageUnusable, 'config.txt of the image names no start-up files (initramfs)');
  return name;
}
