/** A stock Debian 13 computer in QEMU, with its own kernel, and so with cgroup v2 and a page cache that a power cut loses. */
import { truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { machineTree } from '../lan/lab/base-tree.ts';
import { runChecked } from '../lan/lab/command.ts';
import { dropRoot, makeRoot } from '../lan/lab/host/root.ts';
import { FOR_EMULATION, Machine } from './machine.ts';
import { PODMAN_PACKAGES } from '#core/node/install-podman.ts';

export interface DebianMachineOptions {
  readonly name: string;
  /** The last byte of its address, 10.77.0.N. */
  readonly number: number;
  readonly bridge: string;
  /** Opens the account `admin`. */
  readonly authorizedKey: string;
  /** With two processors, 1 GB in place of 512 MB, Podman, AppArmor, NetworkManager and ufw, which is off. */
  readonly runsApps?: boolean;
}

const DISK_BYTES = 8 * 2 ** 30;

/** Work of a first boot that the tree has already had, a console that nobody uses, and the search for devices, which is most of an emulated boot. */
const MASKED = [
  ...[
    'ldconfig',
    'systemd-hwdb-update',
    'systemd-journal-catalog-update',
    'systemd-sysusers',
    'systemd-tpm2-setup',
    'systemd-tpm2-setup-early',
  ],
  ...[
    'getty-static',
    'serial-getty@',
    'systemd-logind',
    'modprobe@',
    'systemd-udev-trigger',
    'systemd-udev-load-credentials',
  ],
];

/** systemd-networkd would wait for udev to announce the network card. */
const networkUnit = (number: number): string => `[Unit]
Wants=network.target
Before=network.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -ec 'modprobe virtio_net; ip address add 10.77.0.${number}/24 dev eth0; ip link set eth0 up; ip route add default via 10.77.0.1'
[Install]
WantedBy=multi-user.target
`;

const connectionProfile = (number: number): string => `[connection]
id=lan
type=ethernet
interface-name=eth0
[ipv4]
method=manual
address1=10.77.0.${number}/24,10.77.0.1
`;

/** With the standard kernel, because the cloud kernel has no USB serial drivers. The first call needs the package mirror, so it must come from outside the lab. */
export const appMachineTree = (): Promise<string> =>
  machineTree([...PODMAN_PACKAGES, 'apparmor', 'network-manager', 'ufw'], 'linux-image');

export async function makeDebianMachine(
  { name, number, bridge, authorizedKey, runsApps = false }: DebianMachineOptions,
  folder: string,
): Promise<Machine> {
  const base = await (runsApps ? appMachineTree() : machineTree());
  const directory = join(folder, 'tree');
  const root = await makeRoot({ name, directory, base, authorizedKey, alterations: [] });
  if (runsApps) {
    const profile = join(root.merged, 'etc/NetworkManager/system-connections/lan.nmconnection');
    await writeFile(profile, connectionProfile(number), { mode: 0o600 });
  } else {
    await writeFile(join(root.merged, 'etc/systemd/system/lan.service'), networkUnit(number));
    await runChecked(['chroot', root.merged, 'systemctl', 'enable', 'lan.service']);
  }
  // NetworkManager uses only the cards that udev has announced.
  const masked = MASKED.filter((unit) => !runsApps || unit !== 'systemd-udev-trigger');
  await runChecked(['chroot', root.merged, 'systemctl', 'mask', ...masked.map((unit) => `${unit}.service`)]);
  const disk = join(folder, 'disk.img');
  await writeFile(disk, '');
  await truncate(disk, DISK_BYTES);
  await runChecked(['mkfs.ext4', '-q', '-E', 'assume_storage_prezeroed=1', '-d', root.merged, disk], {
    timeoutMs: 300_000,
  });
  await dropRoot(root, directory);
  const isArm = process.arch === 'arm64';
  const commandLine = `loglevel=4 root=/dev/nvme0n1 rootwait rw net.ifnames=0 console=${isArm ? 'ttyAMA0' : 'ttyS0'} ${FOR_EMULATION}`;
  const linux = {
    kernel: join(base, 'vmlinuz'),
    commandLine,
    ...(runsApps ? { initrd: join(base, 'initrd.img') } : {}),
  };
  const mac = `52:54:00:00:7b:${number.toString(16).padStart(2, '0')}`;
  return Machine.make(
    {
      name,
      kind: isArm ? 'arm64' : 'bios',
      disk,
      cardSize: '8G',
      bridge,
      mac,
      memoryMebibytes: runsApps ? 1_024 : 512,
      processors: runsApps ? 2 : 1,
      linux,
    },
    folder,
  );
}
