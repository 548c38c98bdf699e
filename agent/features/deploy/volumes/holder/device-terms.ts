/** Decides, on the holder, which of the service's devices its record names. */
import { findDevice, isUsbId } from '#agent/lib/facts/device-names.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import type { Device } from '#mesh/node/state/views.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { memberOf, reportOf } from '../sets/parts.ts';
import type { VolumeSet } from '../public/records.ts';

type Terms = Record<'devices' | 'sharedDevices' | 'unawareHolders', readonly string[]>;

/**
 * Matches a USB id whose serial number looks unique. Makers of cheap adapters leave the serial number out, or give
 * every unit the same, such as 0001. A50285BI is on many FT232R clones.
 */
const UNIQUE_USB_ID = /\/[\da-f]{4}-[\da-f]{4}-(?!(?:SN)?0*1?$|0?123456\w*$|A50285BI$)/i;

/** Whether no second device can have the `name` by which `device` was found, judging by its serial number. */
export function identifiesOneDevice(name: string, device: Pick<Device, 'stableNames'>): boolean {
  return [name, ...device.stableNames].filter(isUsbId).every((id) => UNIQUE_USB_ID.test(id));
}

/**
 * Returns the record with these device lists. Empty lists are left out, so that the record of a service without devices
 * stays as earlier releases write it.
 */
export function withTerms(record: VolumeSet, { devices, sharedDevices, unawareHolders }: Terms): VolumeSet {
  const { devices: _devices, sharedDevices: _shared, unawareHolders: _unaware, ...others } = record;
  return {
    ...others,
    ...(devices.length > 0 && { devices }),
    ...(sharedDevices.length > 0 && { sharedDevices }),
    ...(devices.length > 0 && unawareHolders.length > 0 && { unawareHolders }),
  };
}

export class DeviceTerms {
  readonly #set: LocalSet;
  /** By device name, since when another node has announced it too. */
  readonly #twinSince = new Map<string, number>();
  /** The former holders that are known to have given up their binding. */
  readonly #informed = new Set<string>();

  constructor(set: LocalSet) {
    this.#set = set;
  }

  /**
   * Returns the device lists that the record should have. An unplugged device stays in the record, so that its absence
   * needs no write.
   */
  wanted(record: VolumeSet): Terms {
    const { parts, service, self } = this.#set;
    const { devices: bound = [], sharedDevices: shared = [], unawareHolders = [] } = record;
    const plan = parts.plans.get(service);
    const names = plan === undefined ? [...bound, ...shared] : (plan.devices ?? []);
    const sharedDevices = names.filter((name) => shared.includes(name) || this.#hasTwin(name));
    const isUnique = (name: string): boolean => {
      const device = findDevice(parts.attachedDevices(), name);
      return bound.includes(name) || (device !== undefined && identifiesOneDevice(name, device));
    };
    const isUnaware = (node: string): boolean =>
      node !== self && !this.#informed.has(node) && memberOf(parts, node) !== undefined;
    return {
      devices: names.filter((name) => isUnique(name) && !sharedDevices.includes(name)),
      sharedDevices,
      unawareHolders: unawareHolders.filter(isUnaware),
    };
  }

  /** Queries the former holders, and notes those that have learned of the current epoch. */
  async askFormerHolders(): Promise<void> {
    const { parts, service, record } = this.#set;
    for (const node of record.unawareHolders ?? [])
      if ((await reportOf(parts, node, service))?.epoch === record.epoch) this.#informed.add(node);
  }

  /**
   * Whether another node has a device of the same name. That must last for a while, because a USB device that has just
   * been moved here is still announced by its last node.
   */
  #hasTwin(name: string): boolean {
    const { platform, attachedDevices } = this.#set.parts;
    const isElsewhere = platform.members
      .online()
      .some(({ self, capabilities }) => !self && findDevice(capabilities?.devices, name) !== undefined);
    if (!isElsewhere || findDevice(attachedDevices(), name) === undefined) {
      this.#twinSince.delete(name);
      return false;
    }
    const since = this.#twinSince.get(name) ?? sinceBoot();
    this.#twinSince.set(name, since);
    return sinceBoot() - since >= LIMITS.twinDeviceMs;
  }
}
