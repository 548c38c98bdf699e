/**
 * Gives this node's devices to its replicas. A container keeps the device numbers of its start, which the kernel gives
 * to the next device, so a replica must stop when one of its devices goes.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HardwareInterface } from '#agent/features/cluster/hardware/contract.ts';
import { filesOf } from '#agent/lib/facts/attached-devices.ts';
import { findDevice, isStableName } from '#agent/lib/facts/device-names.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import type { ContainerGroup } from '#agent/platform/workloads/containers.ts';
import { devicesOf } from '../placement/devices.ts';
import { HOST_PATHS } from '../data/host-paths.ts';
import type { Assignment } from '../records/records.ts';

type Mapping = NonNullable<ContainerSpec['devices']>[number];

const MISSING = 'missing';

export const absenceOf = (device: string): string => `the device ${device} is missing`;

export class LocalDevices {
  /** By service, the device for which its replica waits. */
  readonly awaited = new Map<string, string>();
  readonly #platform: Platform;
  readonly #hardware: HardwareInterface;
  /** A file for each running service, with a line `DEVICE<tab>STAMP` from its start. It outlasts the agent, but not a boot. */
  readonly #folder: string;

  constructor(platform: Platform, hardware: HardwareInterface) {
    this.#platform = platform;
    this.#hardware = hardware;
    this.#folder = join(platform.runDirectory, 'devices');
  }

  /** Why the replica cannot start. */
  async obstacle({ name, spec }: Assignment): Promise<string | undefined> {
    for (const device of devicesOf(spec)) {
      if ((await this.#stampOf(device)) !== MISSING) continue;
      this.awaited.set(name, device);
      return absenceOf(device);
    }
    this.awaited.delete(name);
    return undefined;
  }

  async hasReturned(name: string): Promise<boolean> {
    const device = this.awaited.get(name);
    return device !== undefined && (await this.#stampOf(device)) !== MISSING && this.awaited.delete(name);
  }

  /** Whether a device was unplugged since `record`, even if it is back. */
  async hasChanged(name: string): Promise<boolean> {
    const lines = this.isRecorded(name) ? readFileSync(join(this.#folder, name), 'utf8') : '';
    for (const [, device = '', stamp] of lines.matchAll(/(.+)\t(.+)\n/g))
      if (stamp === MISSING || (await this.#stampOf(device)) !== stamp) return true;
    return false;
  }

  isRecorded(name: string): boolean {
    return existsSync(join(this.#folder, name));
  }

  async record({ name, spec }: Assignment): Promise<void> {
    const lines = await Promise.all(devicesOf(spec).map(async (each) => `${each}\t${await this.#stampOf(each)}\n`));
    if (lines.length === 0) return this.forget(name);
    mkdirSync(this.#folder, { recursive: true });
    writeFileSync(join(this.#folder, name), lines.join(''));
  }

  forget(name: string): void {
    rmSync(join(this.#folder, name), { force: true });
  }

  /** Replaces each name by the files that it stands for now, so that no container is reused with other numbers. */
  resolve(group: ContainerGroup): ContainerGroup {
    const containers = Object.entries(group.containers).map(([name, { spec, image }]) => {
      const devices = spec.devices?.flatMap((each) => this.#mappingsOf(each));
      return [name, { image, spec: { ...spec, devices } }] as const;
    });
    return { ...group, containers: Object.fromEntries(containers) };
  }

  #mappingsOf(given: Mapping): readonly Mapping[] {
    const { facts, watch } = this.#hardware;
    const { source, target = source } = given;
    const device = findDevice(watch.devices(), source);
    // libusb and ALSA look for the kernel's own paths.
    if (target === source && (device?.kind === 'usb' || device?.kind === 'sound'))
      return filesOf(facts, device).map((file) => ({ ...given, source: file, target: file }));
    const file = device?.path ?? facts.target(source) ?? source;
    return [file === source ? given : { ...given, source: file, target }];
  }

  /** Differs each time that the device is plugged in. */
  async #stampOf(name: string): Promise<string> {
    const { facts, watch } = this.#hardware;
    const path = isStableName(name) ? findDevice(watch.devices(), name)?.path : name;
    if (path === undefined) return MISSING;
    const isMissing = !facts.exists(path) && (await this.#platform.machine.use(HOST_PATHS).kindOf(path)) === 'missing';
    return isMissing ? MISSING : `${path} ${String(facts.inode(path))}`;
  }
}
