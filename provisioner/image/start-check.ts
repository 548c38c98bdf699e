/**
 * A card that is cut short loses the agent first, and in a machine of another kind nothing of its system runs. So what speaks for it lies at its very
 * beginning, as a second archive behind Debian's start-up files: the recipe's `start/`, with what that needs of the system (ADR 0049).
 */
import { mkdir, mkdtemp, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { Fault } from '#core/errors/fault.ts';
import { writeTree } from './base.ts';
import { aligned, cpioOf, type Packed } from './cpio.ts';
import { copyToFat } from './disk-layout.ts';
import { fatOf, partitionsOf, rootOf } from './partitions.ts';
import type { Recipe } from './recipes.ts';
import { driversOf, programsOf, sumsOf } from './start-parts.ts';
import { useTool } from './tools.ts';

/** The archive on the card of a PC, where `grub.cfg` names it. */
export const CHECK_NAME = 'robonet-check.img';
const SECTOR = 512;
const WRONG_MACHINE = 'its card is for a PC (amd64), and this is a Raspberry Pi (arm64). A card for it is made with: provision image raspberry-pi';

/** A disk file, and what it was made by. */
export interface Built {
  readonly recipe: Recipe;
  readonly disk: string;
}

/** Have a finished image check itself at its first start. Nothing in its root file system may be changed afterwards. */
export async function addCheck(image: Built): Promise<void> {
  await addStart(image, image, async (system) => ['robonet/sums', await sumsOf(system)]);
}

/** Give the image of a PC as much of a Raspberry Pi's as that needs to say whose card it has. */
export async function addWarning(image: Built, raspberryPi: Built): Promise<void> {
  await addStart(image, raspberryPi, () => Promise.resolve(['robonet/wrong-machine', WRONG_MACHINE]));
}

/** Put the start of `source` onto `image`, with the one file that says what it is to do. */
async function addStart(image: Built, { recipe, disk }: Built, task: (system: string) => Promise<readonly [path: string, text: string]>): Promise<void> {
  const work = await mkdtemp(join(dirname(image.disk), '.start-'));
  try {
    const [system, fat] = [join(work, 'system'), join(work, 'fat')];
    for (const folder of [system, fat]) await mkdir(folder);
    const { fatAt, rootAt } = await partitionsOf(disk);
    await copyOut(rootOf(disk, rootAt), system);
    const texts = [await task(system), ['robonet/sectors', `${String((await stat(image.disk)).size / SECTOR)}\n`] as const];
    const files = new Map<string, Packed>([...(await programsOf(system, recipe)), ...(await driversOf(system, recipe))]);
    for (const [path, text] of texts) files.set(path, { bytes: Buffer.from(text), executable: false });
    for (const [path, file] of recipe.start) if ('text' in file) files.set(path, { bytes: Buffer.from(file.text), executable: file.executable });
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

/** mtools would take the files of a subfolder in whatever order this machine lists them. */
async function copyOneByOne(partition: string, folder: string, date: string): Promise<void> {
  for (const path of (await readdir(folder, { recursive: true })).sort()) {
    if (!(await stat(join(folder, path))).isFile()) continue;
    const alone = await mkdtemp(`${folder}-`);
    await mkdir(join(alone, dirname(path)), { recursive: true });
    await rename(join(folder, path), join(alone, path));
    await copyToFat(partition, alone, date);
  }
}

/** debugfs ends well whatever happened, and the sum of half a file would condemn every card: its words count, but those about owners. */
async function copyOut(partition: string, folder: string): Promise<void> {
  const script = '{ debugfs -R "rdump / \\"$2\\"" "$1" 2>&1 || echo "debugfs failed"; } | sed -E "/^debugfs [0-9]|while changing ownership/d" | sed -n 1p';
  const complaint = (await useTool(['sh', '-c', script, 'sh', partition, folder])).trim();
  if (complaint !== '') throw new Fault('RN-PROV-072', `the files of the image could not be read: ${complaint}`);
}

async function startFilesName(partition: string): Promise<string> {
  const name = /^initramfs (\S+)/m.exec(await useTool(['mtype', '-i', partition, '::/config.txt']))?.[1];
  if (name === undefined) throw new Fault('RN-PROV-073', 'config.txt of the image names no start-up files (initramfs)');
  return name;
}
