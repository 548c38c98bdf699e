/** A PC's disks as the installer lists them, and which of them may be written without a confirmation. Pure. */
import * as z from 'zod';
import { formatBytes } from '#core/terminal/size.ts';
import { INSTALL_DISK_BYTES_MIN, PC_DISKS_MAX } from './limits.ts';

/** The kinds of disk, with the best kind for a system disk first. */
const KINDS = ['nvme', 'ssd', 'emmc', 'hdd', 'external', 'unsupported'] as const;
const TEXT_MAX = 200;

export const pcText = z.string().max(TEXT_MAX);
/**
 * Shortens a text from a PC's report and removes control characters, because any machine on the LAN can send such a
 * text.
 */
export const cleanText = (text = ''): string => text.slice(0, TEXT_MAX).replaceAll(/\p{C}/gu, '').trim();

export const pcDisk = z.object({
  name: z.string().regex(/^[a-z][a-z\d]{1,31}$/),
  bytes: z.int().min(0),
  kind: z.enum(KINDS),
  state: z.enum(['empty', 'unfinished', 'used', 'unreadable']),
  digest: z
    .string()
    .regex(/^[\da-f]{16}$/)
    .describe('identifies the disk with its partitions and file systems'),
  model: pcText,
  serial: pcText,
  contents: pcText.describe('its file systems, with their labels'),
});
export type PcDisk = z.output<typeof pcDisk>;

/**
 * Parses the installer's list of disks. Throws on any bad line, because a disk that is left out would make a used PC
 * look empty.
 */
export function parseDisks(lines: readonly string[]): PcDisk[] {
  const disks = lines
    .filter((line) => line !== '')
    .map((line) => {
      const [name, bytes, kind, state, digest, model, serial, contents] = line
        .split('\t')
        .map((field) => cleanText(field));
      return { name, bytes: Number(bytes), kind, state, digest, model, serial, contents: contents?.replace(/,$/, '') };
    });
  return z.array(pcDisk).max(PC_DISKS_MAX).parse(disks);
}

export const isEmpty = ({ state }: PcDisk): boolean => state === 'empty' || state === 'unfinished';

/** Returns why roboNet cannot be installed on the disk, or undefined if it can. */
export function unfitness({ kind, bytes }: PcDisk): string | undefined {
  if (kind === 'external') return 'it is not built in';
  if (kind === 'unsupported') return 'it is write-protected, or lacks 512-byte sectors';
  return bytes < INSTALL_DISK_BYTES_MIN ? 'it is too small' : undefined;
}

export const fitDisks = (disks: readonly PcDisk[]): PcDisk[] => disks.filter((disk) => unfitness(disk) === undefined);

export const unfinishedDisk = (disks: readonly PcDisk[]): PcDisk | undefined =>
  fitDisks(disks).find(({ state }) => state === 'unfinished');

/**
 * Returns the best disk to install on if all disks are empty, and otherwise undefined. Of two disks of one kind, the
 * larger stays free for data.
 */
export function diskOfEmptyPc(disks: readonly PcDisk[]): PcDisk | undefined {
  if (!disks.every(isEmpty)) return undefined;
  const ranked = fitDisks(disks).toSorted((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind) || a.bytes - b.bytes);
  return unfinishedDisk(disks) ?? ranked[0];
}

export function diskTitle({ name, model, bytes, serial }: PcDisk): string {
  return `${model || 'Disk'}, ${formatBytes(bytes)} (${name}${serial && `, serial ${serial}`})`;
}

export function diskContents({ state, contents }: PcDisk): string {
  if (state === 'empty') return 'empty';
  if (state === 'unfinished') return 'an unfinished installation of roboNet';
  if (state === 'unreadable') return 'unreadable, so it may hold data';
  const explained = contents
    .replaceAll(/\bntfs\b/g, 'NTFS (Windows)')
    .replaceAll(/BitLocker|crypto_LUKS/g, '$& (encrypted)');
  return explained || 'unknown or encrypted data';
}

export const describeDisk = (disk: PcDisk): string => `${diskTitle(disk)}: ${diskContents(disk)}`;

/** Describes a disk for the list from which the owner chooses, with the reason if it is not usable. */
export function describeChoice(disk: PcDisk): string {
  const unfit = unfitness(disk);
  return unfit === undefined ? describeDisk(disk) : `${describeDisk(disk)} (not usable: ${unfit})`;
}
