/** The files with which a PC starts from the network: the PC image's own kernel and boot loaders, and its initramfs with the installer's tools. */
import { existsSync } from 'node:fs';
import { copyFile, mkdir, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { type NetbootFile, releasedName } from '#agent/features/cluster/onboarding/public/netboot-files.ts';
import { assert } from '#core/errors/assert.ts';
import { baseOf } from '#provisioner/image/base.ts';
import { aligned, cpioOf } from '#provisioner/image/cpio.ts';
import { partitionsOf, rootOf } from '#provisioner/image/partitions.ts';
import { findRecipes, type Recipe } from '#provisioner/image/recipes.ts';
import { copyOut } from '#provisioner/image/start-check.ts';
import { driversOf, programsOf } from '#provisioner/image/start-parts.ts';
import { useTool } from '#provisioner/image/tools.ts';

/**
 * The programs in the network installer's initramfs. Never remove any, because an older agent's script may run there.
 */
const TOOLS = [
  ...'bash cat dd efibootmgr head mkdir mkfifo mount od partx readlink sed sha256sum sleep tee timeout tr umount wc zstd'
    .split(' ')
    .map((name) => `usr/bin/${name}`),
  'usr/sbin/blkid',
];

const BOOT_ENTRY = 'usr/lib/robonet/boot-entry';

export async function writeNetbootFiles(root: string, folder: string): Promise<void> {
  const recipe = findRecipes(join(root, 'images')).find(({ id }) => id === 'mini-pc');
  assert(recipe !== undefined, 'there is a recipe for PCs');
  const progress = (text: string): void => void process.stderr.write(`${text}\n`);
  const { disk } = await baseOf(recipe, { mirror: null, progress, signal: new AbortController().signal });
  const extras = await extraPackages(recipe, join(dirname(disk), 'netboot'));
  const output = (file: NetbootFile): string => join(folder, releasedName(file));
  await mkdir(folder, { recursive: true });
  const system = await mkdtemp(join(folder, '.system-'));
  try {
    await copyOut(rootOf(disk, (await partitionsOf(disk)).rootAt), system);
    await copyFile(join(system, 'vmlinuz'), output('vmlinuz'));
    await copyFile(join(system, 'usr/lib/shim/shimx64.efi.signed'), output('shimx64.efi'));
    await copyFile(join(system, 'usr/lib/grub/x86_64-efi-signed/grubnetx64.efi.signed'), output('grubx64.efi'));
    await copyFile(join(extras, 'usr/lib/ipxe/undionly.kpxe'), output('undionly.kpxe'));
    const debians = aligned(await readFile(join(system, 'initrd.img')));
    await writeFile(output('initrd.img'), [debians, await installerArchive(recipe, system, extras)]);
  } finally {
    await rm(system, { recursive: true, force: true });
  }
}

/**
 * Downloads the Debian packages that the PC image lacks (iPXE and BusyBox) into `folder`, where they are cached with
 * the base image.
 */
async function extraPackages({ debian }: Recipe, folder: string): Promise<string> {
  if (existsSync(folder)) return folder;
  const unfinished = `${folder}.unfinished`;
  await rm(unfinished, { recursive: true, force: true });
  await useTool([
    'mmdebstrap',
    '--variant=extract',
    '--architectures=amd64',
    '--include=ipxe,busybox-static',
    debian,
    unfinished,
  ]);
  await rename(unfinished, folder);
  return folder;
}

async function installerArchive(recipe: Recipe, system: string, extras: string): Promise<Buffer> {
  const files = new Map(await driversOf(system, { ...recipe, drivers: [...recipe.drivers, 'loop', 'efivarfs'] }));
  const add = (path: string, bytes: Uint8Array): void => void files.set(path, { bytes, executable: true });
  // Debian's scripts keep their own tools of these names.
  for (const [path, { bytes }] of await programsOf(system, recipe, TOOLS))
    add(TOOLS.includes(path) ? `robonet/bin/${basename(path)}` : path, bytes);
  add('robonet/bin/busybox', await readFile(join(extras, 'usr/bin/busybox')));
  const bootEntry = recipe.files.get(BOOT_ENTRY);
  assert(bootEntry !== undefined && 'text' in bootEntry, 'the PC image has the script that adds a boot entry');
  add(BOOT_ENTRY, Buffer.from(bootEntry.text));
  add('scripts/robonet-netboot', await readFile(new URL('netboot.sh', import.meta.url)));
  add('conf/conf.d/robonet-netboot', Buffer.from('BOOT=robonet-netboot\n'));
  return gzipSync(cpioOf(files));
}
