/**
 * Runs the programs that build and edit system images, without a shell. The error for a missing program names its
 * Debian package.
 */
import { delimiter } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { localSystem } from '#provisioner/os/local-system.ts';
import { sessionHere } from '#provisioner/ssh/here.ts';
import type { Command } from '#provisioner/ssh/session.ts';

/** Debian's package for each program we call. */
const PACKAGES: ReadonlyMap<string, string> = new Map([
  ['mmdebstrap', 'mmdebstrap'],
  ['fakeroot', 'fakeroot'],
  ['arch-test', 'arch-test'],
  ['tar', 'tar'],
  ['sfdisk', 'fdisk'],
  ['mkfs.fat', 'dosfstools'],
  ['mcopy', 'mtools'],
  ['mmd', 'mtools'],
  ['mdir', 'mtools'],
  ['mtype', 'mtools'],
  ['mke2fs', 'e2fsprogs'],
  ['tune2fs', 'e2fsprogs'],
  ['debugfs', 'e2fsprogs'],
  ['zstd', 'zstd'],
  ['xz', 'xz-utils'],
  ['bmaptool', 'bmap-tools'],
  ['lsblk', 'util-linux'],
  ['blockdev', 'util-linux'],
]);

/** The search path for the tools, with the sbin folders that ordinary users lack. */
const PATH = [process.env['PATH'] ?? '', '/usr/local/sbin', '/usr/sbin', '/sbin'].join(delimiter);

/** Runs a tool and returns its output. A failure is a fault that quotes the tool. */
export async function useTool(
  argv: readonly string[],
  options: Omit<Command, 'argv'> & { readonly env?: Readonly<Record<string, string>> } = {},
): Promise<string> {
  const { env = {}, ...command } = options;
  const result = await sessionHere({ ...process.env, PATH, LC_ALL: 'C', TZ: 'UTC', ...env }).run({
    timeoutMs: 600_000,
    ...command,
    argv,
  });
  if (result.exitCode === 0) return result.stdout;
  const [tool = ''] = argv;
  if (result.exitCode === 127 && result.stderr.endsWith('not found'))
    throw new Fault(ERROR_CODE.imageToolMissing, `${tool} is not installed here`, {
      next: localSystem.diskTools
        ? `Install it: apt install ${PACKAGES.get(tool) ?? tool}`
        : 'Editing a disk image needs Linux. Write the card with Raspberry Pi Imager, then give its mounted boot folder to --personalise.',
    });
  const said = result.stderr.trim().split('\n').slice(-3).join(' / ').slice(0, 500);
  throw new Fault(
    ERROR_CODE.imageToolFailed,
    `${tool} exited with ${String(result.exitCode ?? result.signal)}: ${said}`,
  );
}
