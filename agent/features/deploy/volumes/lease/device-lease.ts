/**
 * The lease that attached hardware devices renew. A device that exists only once cannot be on two nodes, so it excludes
 * a second writer without the mesh. Pure; docs/internals/volumes.md gives the argument.
 */
import * as z from 'zod';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { VolumeSet } from '../public/records.ts';

/** The terms under which devices renew the lease of one epoch's holder. */
export const deviceBinding = z.object({
  epoch: z.int(),
  devices: z.array(z.string()).readonly(),
  /**
   * True if a former holder may still use any one of the devices. This holder then needs all of them, and nothing else
   * renews its lease.
   */
  needsAll: z.boolean(),
});
export type DeviceBinding = z.infer<typeof deviceBinding>;

export const isBoundToDevices = ({ isPinned, devices = [] }: Pick<VolumeSet, 'devices' | 'isPinned'>): boolean =>
  isPinned && devices.length > 0;

export function bindingOf(record: VolumeSet): DeviceBinding | undefined {
  const { epoch, devices = [], unawareHolders = [] } = record;
  return isBoundToDevices(record) ? { epoch, devices, needsAll: unawareHolders.length > 0 } : undefined;
}

/** Returns the binding that is safe while it is unknown whether the write of `next` has taken effect. */
export function bindingDuringWrite(
  present: DeviceBinding | undefined,
  next: DeviceBinding | undefined,
): DeviceBinding | undefined {
  if (present === undefined) return undefined;
  if (present.needsAll) return present;
  const devices = present.devices.filter((device) => next?.devices.includes(device));
  return devices.length === 0 ? undefined : { ...present, devices };
}

/** Adds the replaced holder to the record of a takeover that follows its devices. */
export function withUnawareHolder(next: VolumeSet, before: VolumeSet): VolumeSet {
  return isBoundToDevices(before)
    ? { ...next, unawareHolders: [...(before.unawareHolders ?? []), before.holder] }
    : next;
}

export class DeviceLease {
  /** The time at which the lease ends. Undefined until this agent has renewed or ended the lease. */
  #until: number | undefined;
  /** The times of the first and the last observation in the current unbroken series that found the devices. */
  #attached: { readonly since: number; readonly at: number } | undefined;

  get until(): number | undefined {
    return this.#until;
  }

  get isAttached(): boolean {
    return this.#attached !== undefined;
  }

  observe(isAttached: boolean, now: number): void {
    const last = this.#attached;
    const since = last !== undefined && now - last.at < LIMITS.leaseMs ? last.since : now;
    this.#attached = isAttached ? { since, at: now } : undefined;
  }

  /**
   * Extends the lease from the last observation. After `heldUntil`, another node may have had the devices, so they must
   * first stay here until that node's lease has ended.
   */
  renew(heldUntil: number): void {
    if (this.#attached === undefined) return;
    const { since, at } = this.#attached;
    const hasOutlastedOthers = at - since >= LIMITS.leaseMs + LIMITS.fenceMarginMs;
    if (at < heldUntil || hasOutlastedOthers) this.#until = at + LIMITS.leaseMs;
  }

  release(): void {
    this.#until = 0;
  }
}
