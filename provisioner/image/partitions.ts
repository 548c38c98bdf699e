/** Locates a card's two partitions in a disk file, and edits their files without mounting. */
import { mkdtemp, open, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { secondsOf } from './recipes.ts';
import { useTool } from './tools.ts';

const SECTOR = 512;
/** The MBR partition types of FAT file systems, including the EFI system partition. */
const FAT_TYPES = new Set([0x01, 0x04, 0x06, 0x0b, 0x0c, 0x0e, 0xef]);
const LINUX_TYPE = 0x83;

/** Where a card's partitions begin, in bytes. */
export interface Partitions {
  /** The offset of the FAT boot partition. */
  readonly fatAt: number;
  readonly rootAt: number;
}

/** Reads the partition table of a disk image. Throws if it lacks a FAT or a Linux partition, or is truncated. */
export async function partitionsOf(disk: string): Promise<Partitions> {
  const file = await open(disk);
  try {
    const sector = Buffer.alloc(SECTOR);
    await file.read(sector, 0, SECTOR, 0);
    const { size } = await file.stat();
    const entries =
      sector.readUInt16LE(510) === 0xaa55
        ? [0, 1, 2, 3].map((index) => sector.subarray(446 + index * 16, 462 + index * 16))
        : [];
    const end = Math.max(0, ...entries.map((entry) => (entry.readUInt32LE(8) + entry.readUInt32LE(12)) * SECTOR));
    const fat = entries.find((entry) => FAT_TYPES.has(entry[4] ?? 0));
    const root = entries.find((entry) => entry[4] === LINUX_TYPE);
    if (fat === undefined || root === undefined)
      throw new Fault(
        ERROR_CODE.systemImageUnusable,
        `${basename(disk)} is not a card image: it has no boot partition`,
      );
    if (end > size)
      throw new Fault(
        ERROR_CODE.systemImageUnusable,
        `the image is truncated: it has ${String(size)} bytes, but its partitions end at ${String(end)}`,
      );
    return { fatAt: fat.readUInt32LE(8) * SECTOR, rootAt: root.readUInt32LE(8) * SECTOR };
  } finally {
    await file.close();
  }
}

/** Returns the name by which mtools address the boot partition of a disk image. */
export function fatOf(disk: string, fatAt: number): string {
  return `${disk}@@${String(fatAt)}`;
}

/** Returns the name by which the ext4 tools address the root file system of a disk image. */
export function rootOf(disk: string, rootAt: number): string {
  return `${disk}?offset=${String(rootAt)}`;
}

/** The harmless messages of debugfs. It always exits 0, so its output must be checked. */
const EXPECTED = /^debugfs \d|already exists|File not found by ext2_lookup while trying to resolve filename|^$/;

/** Runs debugfs commands on a root file system. */
export async function changeFiles(partition: string, orders: readonly string[], date: string): Promise<void> {
  const work = await mkdtemp(join(tmpdir(), 'robonet-orders-'));
  try {
    const script = join(work, 'orders');
    await writeFile(script, `${orders.join('\n')}\n`);
    const env = { E2FSPROGS_FAKE_TIME: String(secondsOf(date)) };
    const said = await useTool(['sh', '-c', 'debugfs -w -f "$1" "$2" 2>&1 >/dev/null', 'sh', script, partition], {
      env,
    });
    const complaint = said.split('\n').find((line) => !EXPECTED.test(line));
    if (complaint !== undefined)
      throw new Fault(ERROR_CODE.imageToolFailed, `a file could not be put into the image: ${complaint}`);
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}
