/** A stock Debian 13 computer in QEMU, with 512 MB and its own kernel, and so with cgroup v2 and a page cache that a power cut loses. */
import { mkdir, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { machineTree } from '../lan/lab/base-tree.ts';
import { runChecked } from '../lan/lab/command.ts';
import { dropRoot, makeRoot } from '../lan/lab/host/root.ts';
import { Machine } from './machine.ts';

export interface DebianMachineOptions {
  readonly name: string;
  /** The last byte of its address, 10.77.0.N. */
  readonly number: number;
  readonly bridge: string;
  /** Opens the account `admin`. */
  readonly authorizedKey: string;
}

const DISK_BYTES = 4 * 2 ** 30;

export async function makeDebianMachine({ name, number, bridge, authorizedKey }: DebianMachineOptions, folder: string): Promise<Machine> {
  const base = await machineTree();
  const directory = join(folder, 'tree');
  const root = await makeRoot({ name, directory, base, authorizedKey, alterations: [] });
  await mkdir(join(root.merged, 'etc/systemd/network'), { recursive: true });
  await writeFile(join(root.merged, 'etc/systemd/network/lan.network'), `[Match]\nName=eth0\n[Network]\nAddress=10.77.0.${number}/24\nGateway=10.77.0.1\n`);
  await runChecked(['chroot', root.merged, 'systemctl', 'enable', 'systemd-networkd.service']);
  const disk = join(folder, 'disk.img');
  await writeFile(disk, '');
  await truncate(disk, DISK_BYTES);
  await runChecked(['mkfs.ext4', '-q', '-d', root.merged, disk], { timeoutMs: 300_000 });
  await dropRoot(root, directory);
  const isArm = process.arch === 'arm64';
  const commandLine = `root=/dev/vda rw net.ifnames=0 console=${isArm ? 'ttyAMA0' : 'ttyS0'} systemd.default_device_timeout_sec=900`;
  const linux = { kernel: join(base, 'vmlinuz'), initrd: join(base, 'initrd.img'), commandLine };
  const mac = `52:54:00:00:7b:${number.toString(16).padStart(2, '0')}`;
  return Machine.make({ name, kind: isArm ? 'arm64' : 'bios', disk, cardSize: '4G', bridge, mac, memoryMebibytes: 512, linux }, folder);
}
