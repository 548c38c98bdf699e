/** Connects the device lease of one service to this node's hardware, its fence and its disk. */
import { isDeepStrictEqual } from 'node:util';
import { findDevice, isUsbId } from '#agent/lib/facts/device-names.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import type { FenceDevices } from '#agent/platform/workloads/fence-calls.ts';
import { type ServiceFence, sinceBoot } from '#agent/platform/workloads/fence.ts';
import { type DeviceBinding, deviceBinding } from '../lease/device-lease.ts';
import type { Lease } from '../lease/lease.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { Parts } from './parts.ts';

export class DeviceWatch {
  readonly #parts: Parts;
  readonly #file: StateFile;
  #saved: DeviceBinding | undefined;
  /** The devices that this agent last gave the fence. An earlier agent may have given it others. */
  #fenced: FenceDevices | undefined;

  constructor(parts: Parts, id: string) {
    this.#parts = parts;
    this.#file = parts.platform.state.file({ name: `devices-${id}.json`, isCache: true });
    if (this.#file.isInUse) this.#saved = this.#file.readJson((json) => deviceBinding.parse(json)).value;
  }

  /** The binding from before a restart, with which the service runs while the mesh is out of reach. */
  get saved(): DeviceBinding | undefined {
    return this.#saved;
  }

  /** Renews the lease if its devices are attached. A successor passes the `awaited` devices of its record during its wait. */
  renew(lease: Lease, fence: ServiceFence | undefined, awaited: readonly string[] = []): void {
    const { devices, needsAll } = lease.binding ?? { devices: awaited, needsAll: true };
    if (devices.length === 0 && this.#fenced === undefined && !this.#file.isInUse) return;
    // Read before the devices, so that a stall in between cannot lengthen the lease.
    const now = sinceBoot();
    const files = devices.flatMap((name) => this.#fileOf(name) ?? []);
    const isAttached = files.length > 0 && (!needsAll || files.length === devices.length);
    lease.onDevices(isAttached, now, fence?.renewedUntil ?? 0);
    const fenced = { files: isAttached && lease.binding !== undefined ? files : [], needsAll };
    if (!isDeepStrictEqual(fenced, this.#fenced)) fence?.setDevices(fenced, LIMITS.leaseMs);
    this.#fenced = fenced;
  }

  save(binding: DeviceBinding | undefined): void {
    if (isDeepStrictEqual(binding, this.#saved)) return;
    if (binding === undefined) this.#file.remove();
    else this.#file.writeJson(binding);
    this.#saved = binding;
  }

  /**
   * Clears the devices after the volumes were removed, so that a later service of the same name does not inherit them
   * in the fence.
   */
  forget(fence: ServiceFence | undefined): void {
    if (this.#fenced !== undefined) fence?.setDevices({ files: [], needsAll: false }, LIMITS.leaseMs);
    this.save(undefined);
  }

  /**
   * Returns the file of an attached device. Prefers udev's link, because the kernel reuses a number such as ttyUSB0 for
   * the next device.
   */
  #fileOf(name: string): string | undefined {
    const device = findDevice(this.#parts.attachedDevices(), name);
    return device && ([name, ...device.stableNames].find((each) => !isUsbId(each)) ?? device.path);
  }
}
