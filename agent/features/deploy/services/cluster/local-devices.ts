/**
 * Gives this node's hardware devices to its replicas. A container keeps the device numbers that it started with, and
 * the kernel reuses them for the next device, so a container must stop when one of its devices is unplugged.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HardwareInterface } from '#agent/features/cluster/hardware/contract.ts';
import { filesOf, portNamesOf } from '#agent/lib/facts/attached-devices.ts';
import { devicesCalled, findDevice, isStableName } from '#agent/lib/facts/device-names.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import type { ContainerGroup } from '#agent/platform/workloads/containers.ts';
import { devicesOf } from '../placement/devices.ts';
import { HOST_PATHS } from '../data/host-paths.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { Assignment } from '../records/records.ts';

type Mapping = NonNullable<ContainerSpec['devices']>[number];

/**
 * A stamp for each device name: either `MISSING`, or `PATH INODE`, which differs each time that the device is plugged
 * in.
 */
type Stamps = ReadonlyMap<string, string>;

const MISSING = 'missing';

const pathIn = (stamp: string): string => stamp.slice(0, stamp.lastIndexOf(' '));

export const absenceOf = (device: string): string => `the device ${device} is missing`;

export class LocalDevices {
  /** By service, the device without which its replica cannot start at all. */
  readonly awaited = new Map<string, string>();
  readonly #platform: Platform;
  readonly #hardware: HardwareInterface;
  /**
   * The folder with one file for each running service, holding a line `DEVICE<tab>STAMP` for each device at its start.
   * The folder survives a restart of the agent, but not a reboot.
   */
  readonly #folder: string;

  constructor(platform: Platform, hardware: HardwareInterface) {
    this.#platform = platform;
    this.#hardware = hardware;
    this.#folder = join(platform.runDirectory, 'devices');
  }

  async missing(spec: ServiceSpec): Promise<readonly string[]> {
    const names = devicesOf(spec);
    const stamps = await Promise.all(names.map((name) => this.#stampOf(name)));
    return names.filter((_name, index) => stamps[index] === MISSING);
  }

  async hasReturned(name: string): Promise<boolean> {
    const device = this.awaited.get(name);
    return device !== undefined && (await this.#stampOf(device)) !== MISSING && this.awaited.delete(name);
  }

  /** Returns the service's devices that were plugged in or unplugged since `record`, even if they are back. */
  async changed(service: string): Promise<readonly string[]> {
    const changed: string[] = [];
    for (const [device, stamp] of this.#read(service))
      if (!(await this.#isCurrent(device, stamp))) changed.push(device);
    return changed;
  }

  isRecorded(name: string): boolean {
    return existsSync(join(this.#folder, name));
  }

  /**
   * Records the stamps of a replica's devices, and returns the missing devices. An existing stamp is kept until
   * `release`, because running containers may still use that device.
   */
  async record({ name, spec }: Assignment): Promise<readonly string[]> {
    const earlier = this.#read(name);
    const stamps = new Map<string, string>();
    for (const device of devicesOf(spec)) stamps.set(device, earlier.get(device) ?? (await this.#stampOf(device)));
    if (stamps.size === 0) this.forget(name);
    else this.#write(name, stamps);
    return [...stamps].flatMap(([device, stamp]) => (stamp === MISSING ? device : []));
  }

  /** Forgets the stamps of these devices. Call this once no container of the service uses them. */
  release(service: string, devices: readonly string[]): void {
    this.#write(service, new Map([...this.#read(service)].filter(([device]) => !devices.includes(device))));
  }

  forget(name: string): void {
    rmSync(join(this.#folder, name), { force: true });
  }

  /**
   * Replaces each device name in the group with the files that `record` found, so that no container is reused with
   * other device numbers.
   */
  resolve(service: string, group: ContainerGroup): ContainerGroup {
    const stamps = this.#read(service);
    const containers = Object.entries(group.containers).map(([name, { spec, image }]) => {
      const devices = spec.devices?.flatMap((each) => this.#mappingsOf(each, stamps.get(each.source) ?? MISSING));
      return [name, { image, spec: { ...spec, devices } }] as const;
    });
    return { ...group, containers: Object.fromEntries(containers) };
  }

  /**
   * Returns the service's device names that match several attached devices, each with alternative names that
   * distinguish those devices.
   */
  ambiguousNames(spec: ServiceSpec): readonly { readonly name: string; readonly choices: readonly string[] }[] {
    const { facts, watch } = this.#hardware;
    return devicesOf(spec).flatMap((name) => {
      const devices = devicesCalled(watch.devices(), name);
      if (devices.length < 2) return [];
      return { name, choices: devices.map(({ path }) => portNamesOf(facts, path)[0] ?? path) };
    });
  }

  #mappingsOf(given: Mapping, stamp: string): readonly Mapping[] {
    if (stamp === MISSING) return [given];
    const { facts, watch } = this.#hardware;
    const { source, target = source } = given;
    const path = pathIn(stamp);
    const device = isStableName(source) ? watch.devices().find((each) => each.path === path) : undefined;
    // libusb and ALSA look for the kernel's own paths.
    if (target === source && (device?.kind === 'usb' || device?.kind === 'sound'))
      return filesOf(facts, device).map((file) => ({ ...given, source: file, target: file }));
    const file = facts.target(path) ?? path;
    return [file === source ? given : { ...given, source: file, target }];
  }

  /**
   * Whether the stamped device is still attached, or still missing. udev gives a shared name to the identical device
   * that was plugged in last, but a container keeps the device that it has.
   */
  async #isCurrent(name: string, stamp: string): Promise<boolean> {
    const now = await this.#stampOf(name);
    if (now === stamp || now === MISSING || stamp === MISSING) return now === stamp;
    return (await this.#stampOf(pathIn(stamp))) === stamp;
  }

  async #stampOf(name: string): Promise<string> {
    const { facts, watch } = this.#hardware;
    const path = isStableName(name) ? findDevice(watch.devices(), name)?.path : name;
    if (path === undefined) return MISSING;
    const isMissing = !facts.exists(path) && (await this.#platform.machine.use(HOST_PATHS).kindOf(path)) === 'missing';
    return isMissing ? MISSING : `${path} ${String(facts.inode(path))}`;
  }

  #read(service: string): Stamps {
    const lines = this.isRecorded(service) ? readFileSync(join(this.#folder, service), 'utf8') : '';
    return new Map(Array.from(lines.matchAll(/(.+)\t(.+)\n/g), ([, device = '', stamp = '']) => [device, stamp]));
  }

  #write(service: string, stamps: Stamps): void {
    mkdirSync(this.#folder, { recursive: true });
    writeFileSync(join(this.#folder, service), Array.from(stamps, (line) => `${line.join('\t')}\n`).join(''));
  }
}
