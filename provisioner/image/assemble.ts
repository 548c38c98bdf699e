/**
 * Builds an image by copying a base disk and writing the agent, its unit and the recipe's files into its file systems. It needs no privileges, mounts or
 * emulation, and is reproducible.
 */
import { mkdtemp, open, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ELF_HEAD_BYTES, processorOf } from '#core/bytes/elf.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { executablePath } from '#provisioner/target/paths.ts';
import { unitText } from '#provisioner/plan/unit.ts';
import { copyToFat } from './disk-layout.ts';
import { changeFiles, fatOf, partitionsOf, rootOf } from './partitions.ts';
import { type Recipe, type RecipeFile, secondsOf } from './recipes.ts';
import { useTool } from './tools.ts';
import { speakFromBios, UEFI_PATH, uefiProgram } from './wrong-machine.ts';

export interface AssembleOptions {
  readonly recipe: Recipe;
  /** The path of the base disk image, which holds the Debian system without the agent. */
  readonly base: string;
  /** The agent's executable for the image's processor. */
  readonly agent: string;
  /** The text of the default seed file in the image. */
  readonly seed: string;
  readonly output: string;
}

/** The path of the agent's systemd unit in the image. */
const UNIT_PATH = '/etc/systemd/system/robonet.service';
/** The script that gives a disk its own identifiers at the first boot, in place of those in `NEW_DISK`. */
const OWN_DISK = 'usr/lib/robonet/own-disk';
const NEW_DISK = { id: '0x726f626e', uuid: '726f626e-0000-4000-8000-000000000002', label: 'robonet-new' };

/** Throws if the executable is for another processor, which a board could not report. */
export async function expectAgentFor({ id, architecture }: Recipe, agent: string): Promise<void> {
  const file = await open(agent);
  try {
    const processor = processorOf((await file.read(Buffer.alloc(ELF_HEAD_BYTES))).buffer) ?? 'another system';
    const found = processor === 'x64' ? 'amd64' : processor;
    if (found !== architecture)
      throw new Fault(
        ERROR_CODE.noAgentForArchitecture,
        `the agent is for ${found}, and the image ${id} is for ${architecture}`,
      );
  } finally {
    await file.close();
  }
}

export async function assemble({ recipe, base, agent, seed, output }: AssembleOptions): Promise<void> {
  await useTool(['cp', '--sparse=auto', '--reflink=auto', base, output]);
  // Use the plain FAT32 type: a Raspberry Pi 3's boot code skips an EFI system partition, while UEFI accepts either.
  await useTool(['sfdisk', '--quiet', '--no-reread', '--no-tell-kernel', '--part-type', output, '1', 'c']);
  const work = await mkdtemp(join(tmpdir(), 'robonet-image-'));
  try {
    const { fatAt, rootAt } = await partitionsOf(output);
    await putIntoRoot(rootOf(output, rootAt), filesOf(recipe), new Map([[executablePath, agent]]), {
      work,
      date: recipe.date,
    });
    const fat = join(work, 'fat');
    await useTool(['mkdir', fat]);
    await writeFile(join(fat, 'robonet.yaml'), seed);
    // Recipes copied from an earlier release lack the script, and refer to the base image's identifiers.
    if (recipe.files.has(OWN_DISK)) await markAsNew(output, fat, recipe.date);
    if (recipe.boot === 'raspberry-pi') {
      await speakFromBios(output);
      await useTool(['mkdir', '-p', join(fat, dirname(UEFI_PATH))]);
      await writeFile(join(fat, UEFI_PATH), uefiProgram());
    }
    await copyToFat(fatOf(output, fatAt), fat, recipe.date);
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

/**
 * Gives the disk the identifiers of `NEW_DISK`, and writes a matching cmdline.txt to the folder `fat`. An older
 * card that has the base image's identifiers may be attached beside a new card.
 */
async function markAsNew(disk: string, fat: string, date: string): Promise<void> {
  const { id, uuid, label } = NEW_DISK;
  const { fatAt, rootAt } = await partitionsOf(disk);
  const env = { E2FSPROGS_FAKE_TIME: String(secondsOf(date)) };
  await useTool(['sfdisk', '--quiet', '--no-reread', '--no-tell-kernel', '--disk-id', disk, id]);
  // With this feature, a change of the UUID writes only the superblock.
  await useTool(['tune2fs', '-O', 'metadata_csum_seed', '-U', uuid, '-L', label, rootOf(disk, rootAt)], { env });
  const card = ['-i', fatOf(disk, fatAt)];
  if (!(await useTool(['mdir', '-b', ...card, '::/'])).includes('/cmdline.txt')) return;
  const commandLine = await useTool(['mtype', ...card, '::/cmdline.txt']);
  await writeFile(join(fat, 'cmdline.txt'), commandLine.replace('robonet-root', label));
}

/**
 * Returns the files that roboNet adds to the image, by absolute path, except the agent: the recipe's files, the agent's
 * unit, and the links that enable the units.
 */
export function filesOf({ files }: Pick<Recipe, 'files'>): ReadonlyMap<string, RecipeFile> {
  const all = new Map([...files].map(([path, file]): [string, RecipeFile] => [`/${path}`, file]));
  all.set(UNIT_PATH, { text: unitText([executablePath]), executable: false });
  for (const [path, target] of startLinks(all)) all.set(path, { link: target });
  return all;
}

/** Returns the symlinks that `systemctl enable` would create: one for each `WantedBy=` of the units in `files`. */
function startLinks(files: ReadonlyMap<string, RecipeFile>): readonly (readonly [path: string, target: string])[] {
  return [...files].flatMap(([path, file]) => {
    const unit = /^\/etc\/systemd\/system\/([^/]+)$/.exec(path)?.[1];
    const wanted = unit === undefined || !('text' in file) ? undefined : /^WantedBy=(.+)$/m.exec(file.text)?.[1];
    return wanted === undefined
      ? []
      : wanted.split(' ').map((target) => [`/etc/systemd/system/${target}.wants/${unit ?? ''}`, path] as const);
  });
}

async function putIntoRoot(
  partition: string,
  files: ReadonlyMap<string, RecipeFile>,
  executables: ReadonlyMap<string, string>,
  { work, date }: { readonly work: string; readonly date: string },
): Promise<void> {
  const orders: string[] = [];
  const folders = new Set<string>();
  const folderFor = (path: string): void => {
    const folder = dirname(path);
    if (folder === '/' || folders.has(folder)) return;
    folderFor(folder);
    folders.add(folder);
    orders.push(`mkdir ${folder}`);
  };
  const put = (path: string, source: string, isExecutable: boolean): void => {
    folderFor(path);
    orders.push(`rm ${path}`, `write ${source} ${path}`, `sif ${path} mode ${isExecutable ? '0100755' : '0100644'}`);
  };
  let count = 0;
  for (const [path, file] of [...files].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if ('link' in file) {
      folderFor(path);
      orders.push(`rm ${path}`, `symlink ${path} ${file.link}`);
      continue;
    }
    count += 1;
    const source = join(work, String(count));
    await writeFile(source, file.text);
    put(path, source, file.executable);
  }
  for (const [path, source] of executables) put(path, source, true);
  await changeFiles(partition, orders, date);
}
