/** PCs without a system, and the release and the stick from which they install one. */
import { appendFile, mkdir, readFile, stat, truncate, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, afterEach } from 'vitest';
import { aligned, cpioOf } from '#provisioner/image/cpio.ts';
import { seal } from '#scripts/release/seal.ts';
import { runChecked } from '../lan/lab/command.ts';
import { waitFor } from '../lan/lab/wait-for.ts';
import { imageOf } from './boards.ts';
import { FOR_EMULATION, Machine, type MachineOptions } from './machine.ts';

/** For one step without KVM. */
export const STEP_MS = 1_500_000;

export async function sh(script: string, ...words: readonly string[]): Promise<string> {
  return (await runChecked(['sh', '-ec', script, 'sh', ...words], { timeoutMs: STEP_MS })).stdout;
}

/** The PC image, with kernel arguments for the emulator. */
export async function copyImage(path: string): Promise<string> {
  const script = `cp --sparse=auto "$1" "$2"
mtype -i "$2@@4M" ::/EFI/debian/grub.cfg | sed 's/ console=tty0/ loglevel=5 systemd.show_status=error ${FOR_EMULATION}/' >"$2.cfg"
mcopy -o -i "$2@@4M" "$2.cfg" ::/EFI/debian/grub.cfg`;
  await sh(script, imageOf('robonet-mini-pc'), path);
  return path;
}

/** Returns its folder. zstd stands in for xz, which would take many minutes. */
export async function publishRelease(top: string, url: string): Promise<string> {
  const folder = join(top, 'release');
  await mkdir(folder);
  const script = `cp "$1"/netboot-* "$2"; zstd -q --fast=3 --rm "$3" -o "$2/robonet-mini-pc.img.zst"`;
  await sh(script, dirname(imageOf('robonet-mini-pc')), folder, await copyImage(join(top, 'released.img')));
  // As `norandmaps` in FOR_EMULATION.
  const fixed = { bytes: Buffer.from('echo 0 >/proc/sys/kernel/randomize_va_space\n'), executable: false };
  const initrd = join(folder, 'netboot-initrd.img');
  await writeFile(initrd, [aligned(await readFile(initrd)), cpioOf(new Map([['conf/conf.d/emulation', fixed]]))]);
  await sh('minisign -G -W -s "$1.key" -p "$1.pub"', folder);
  await seal({ folder, url, version: '99.0.0', build: 'test', keys: [`${folder}.key`] });
  return folder;
}

export async function emptyDisk(path: string, bytes = 16e9): Promise<string> {
  await appendFile(path, '');
  await truncate(path, bytes);
  return path;
}

export async function untilWriting(disk: string): Promise<void> {
  await waitFor(
    '100 MB are written',
    { withinMs: STEP_MS, everyMs: 500 },
    async () => (await stat(disk)).blocks * 512 > 100e6,
  );
}

/** Returns the function that switches a PC on. It outlasts its test, because the mesh may have made it a voter. */
export function usePcs(): (options: Omit<MachineOptions, 'cardSize'>) => Promise<Machine> {
  const hardware = { cardSize: '16G', processors: 1, memoryMebibytes: 2_048, isUnattended: true };
  const machines: Machine[] = [];
  afterEach(({ task }) => {
    if (task.result.state === 'fail') for (const machine of machines) process.stderr.write(`${machine.evidence()}\n`);
  });
  afterAll(() => Promise.all(machines.map((machine) => machine.remove())));
  return async (options) => {
    const machine = await Machine.make({ ...hardware, ...options }, `${options.disk}.machine`);
    machines.push(machine);
    await machine.powerOn();
    return machine;
  };
}

/** Of the table and the two file systems, and the root's label. */
export async function identifiersOf(disk: string): Promise<readonly string[]> {
  const script =
    'p="blkid -p -o value"; $p -s PTUUID "$1"; $p -s UUID -O 4MiB "$1"; $p -s UUID -s LABEL -O 260MiB "$1"';
  return (await sh(script, disk)).trim().split('\n');
}
