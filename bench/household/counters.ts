/** A lab host's CPU time, memory and disk writes. */
import { mkdir, readFile, symlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { runChecked } from '#test/lan/lab/command.ts';
import { persistentJournal } from '#test/lan/lab/host/alterations.ts';
import type { Host } from '#test/lan/lab/host/host.ts';

/** The mount point of the disk that holds the volumes and the container engine's storage. */
export const DATA_DISK = '/mnt/disk';
/** The mount point of the disk that holds the agent's state and the systemd journal. */
const SYSTEM_DISK = '/mnt/system';
const TICKS_PER_SECOND = 100;
const SECTOR_BYTES = 512;

export interface Counters {
  readonly cpuSeconds: number;
  readonly dataBytes: number;
  readonly allBytes: number;
}

/** Gives a new host both disks, as ext4 on loop devices. */
export async function addDisks(root: string): Promise<void> {
  const system = join(root, SYSTEM_DISK);
  const bind = async (source: string, target: string): Promise<void> => {
    for (const folder of [source, target]) await mkdir(folder, { recursive: true, mode: 0o700 });
    await runChecked(['mount', '--bind', source, target]);
  };
  for (const disk of [DATA_DISK, SYSTEM_DISK]) {
    const image = join(dirname(root), `${basename(disk)}.img`);
    await mkdir(join(root, disk));
    await runChecked(['mkfs.ext4', '-q', '-E', 'lazy_itable_init=0,lazy_journal_init=0', image, '8G']);
    await runChecked(['mount', '-o', 'loop,noatime', image, join(root, disk)]);
  }
  // The lab mounts the engines' storage from beside the host's root. `store disk` moves Podman's to the data disk.
  for (const [engine, disk] of Object.entries({ containers: SYSTEM_DISK, docker: DATA_DISK })) {
    await mkdir(join(root, disk, engine));
    await symlink(join(root, disk, engine), join(dirname(root), engine));
  }
  await bind(join(system, 'state'), join(root, 'var/lib/robonet'));
  await persistentJournal(root);
  await bind(join(system, 'journal'), join(root, 'var/log/journal'));
}

export const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/**
 * Reads a host's bytes written to disk, and the CPU time of all its processes with the children that they have waited
 * for. Kernel threads do not count.
 */
export async function countersOf(host: Host): Promise<Counters> {
  const lines = (await readProcesses(host, 'stat')).split('\n');
  const ticks = lines.flatMap((line) =>
    line
      .slice(line.lastIndexOf(')') + 2)
      .split(' ')
      .slice(11, 15),
  );
  const dataBytes = await bytesWritten(host, DATA_DISK);
  return {
    cpuSeconds: sum(ticks.map(Number)) / TICKS_PER_SECOND,
    dataBytes,
    allBytes: dataBytes + (await bytesWritten(host, SYSTEM_DISK)),
  };
}

/** Returns the memory of all the host's processes, with shared pages divided among their users (PSS). */
export async function memoryMibOf(host: Host): Promise<number> {
  const sizes = (await readProcesses(host, 'smaps_rollup')).matchAll(/^Pss: +(\d+)/gm);
  return sum([...sizes].map(([, kibibytes]) => Number(kibibytes))) / 1_024;
}

async function readProcesses(host: Host, file: string): Promise<string> {
  return (await host.run(['sh', '-c', `cat /proc/[0-9]*/${file}`])).stdout;
}

async function bytesWritten(host: Host, disk: string): Promise<number> {
  const { stdout: device } = await runChecked(['findmnt', '-no', 'SOURCE', join(host.description.root.merged, disk)]);
  const fields = (await readFile(`/sys/block/${basename(device.trim())}/stat`, 'latin1')).trim().split(/\s+/);
  return Number(fields[6]) * SECTOR_BYTES;
}
