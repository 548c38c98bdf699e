/**
 * A disk for a full host: a loop device of its own, with the link that udev would make. The agent lists only disks with
 * such a link, and a host has no others, so no test can select a disk of this machine.
 */
import { closeSync, mkdirSync, openSync, rmSync, writeFileSync } from 'node:fs';
import type { Host } from '../lab/host/host.ts';

/** The folder of the host that has the disks' contents. */
export const IMAGES = '/var/usb-disks';

/** The shutdown ioctl of ext4 and btrfs, with the flag NOLOGFLUSH, and only on a folder of that device. */
const FAIL = `for (glob '/mnt/robonet-*') {
  open my $folder, '<', $_ or next;
  next unless grep { $_ eq "$ARGV[0]\\n" } qx(findmnt -nvo SOURCE --mountpoint $_);
  ioctl $folder, 0x8004587d, my $flags = pack 'L', 2 or die $!;
}`;

export class UsbDisk {
  readonly device: string;
  #host: Host;
  readonly #name: string;
  /** Keeps the device through the host's power cuts. The kernel frees it when this process ends. */
  readonly #descriptor: number;

  private constructor(host: Host, name: string, device: string) {
    this.#host = host;
    this.#name = name;
    this.device = device;
    this.#descriptor = openSync(device, 'r');
  }

  /** Blank, and plugged in. */
  static async make(host: Host, name: string, megabytes: number): Promise<UsbDisk> {
    await host.check(['sh', '-ec', `mkdir -p ${IMAGES}; truncate -s ${megabytes}M ${IMAGES}/${name}`]);
    return UsbDisk.#attach(host, name);
  }

  static async #attach(host: Host, name: string): Promise<UsbDisk> {
    const disk = new UsbDisk(
      host,
      name,
      (await host.check(['losetup', '--find', '--show', `${IMAGES}/${name}`])).trim(),
    );
    await host.check(['losetup', '--detach', disk.device]);
    await disk.plugIn();
    return disk;
  }

  async plugIn(host = this.#host): Promise<void> {
    this.#host = host;
    mkdirSync(this.#host.path('/etc/tmpfiles.d'), { recursive: true });
    writeFileSync(this.#host.path(this.#rule), `L /dev/disk/by-id/usb-${this.#name} - - - - ${this.device}\n`);
    await this.#host.check(['systemd-tmpfiles', '--create', this.#rule]);
  }

  /** Its file system loses what was not synced, and fails until it is mounted again. */
  async losePower(): Promise<void> {
    await this.#host.check(['perl', '-e', FAIL, this.device]);
  }

  async unplug(): Promise<void> {
    rmSync(this.#host.path(this.#rule));
    await this.losePower();
    await this.#host.check(['rm', `/dev/disk/by-id/usb-${this.#name}`]);
  }

  /** Unplugs the disk and plugs it in again. Like a USB disk whose former name is still in use, it gets a new name. */
  async reconnect(): Promise<UsbDisk> {
    await this.unplug();
    return UsbDisk.#attach(this.#host, this.#name);
  }

  /** Call it once the host is off for good. */
  close(): void {
    closeSync(this.#descriptor);
  }

  get #rule(): string {
    return `/etc/tmpfiles.d/usb-${this.#name}.conf`;
  }
}
