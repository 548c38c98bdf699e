/**
 * Selects the hardware facts that an identity is bound to. Pure. Only the strongest available anchor is used, so a node survives common changes (memory, disk,
 * card, USB adapters) but is refused on a different machine:
 *
 * 1. the board's serial number (device tree or SoC), else the DMI product UUID, else DMI serials;
 * 2. else the permanent address of a built-in network interface;
 * 3. else the identifier of the disk or card with the root file system;
 * 4. else, and always in a container, the address of the LAN interface.
 *
 * An existing identity keeps its anchor for as long as the machine has it, even if a new part would now be chosen.
 *
 * `/etc/machine-id` is never used, because cloned images share it.
 */
import type { HardwareRecord } from '#agent/lib/facts/facts.ts';

export type Anchor = readonly [name: string, value: string];

/**
 * Returns all hardware identifiers (anchors) that an identity on this machine may be bound to. A new identity takes the
 * first.
 */
export function anchorsOf(record: HardwareRecord): readonly Anchor[] {
  if (record.virtualisation === 'container') return lanAnchors(record);
  const board = boardAnchor(record);
  if (board !== undefined) return [board, ...networkAnchors(record)];
  const disk = diskAnchor(record);
  return [...networkAnchors(record), ...(disk === undefined ? [] : [disk]), ...lanAnchors(record)];
}

/**
 * Returns the name and value of the hardware identifier that a new identity is bound to. Empty if the machine has none.
 */
export function bindingFacts(record: HardwareRecord): ReadonlyMap<string, string> {
  return new Map(anchorsOf(record).slice(0, 1));
}

/** Whether the machine is recognised by its parts, because its board has no serial number. */
export function lacksBoardAnchor(record: HardwareRecord): boolean {
  return record.virtualisation === 'container' || boardAnchor(record) === undefined;
}

function boardAnchor(record: HardwareRecord): Anchor | undefined {
  if (record.serial !== null) return ['board serial', record.serial];
  if (record.dmi.productUuid !== null) return ['product UUID', record.dmi.productUuid];
  if (record.dmi.boardSerial !== null)
    return ['board serial', `${record.dmi.vendor ?? ''} ${record.dmi.boardSerial}`.trim()];
  if (record.dmi.productSerial !== null)
    return ['product serial', `${record.dmi.vendor ?? ''} ${record.dmi.productSerial}`.trim()];
  return undefined;
}

function networkAnchors(record: HardwareRecord): readonly Anchor[] {
  return record.interfaces
    .filter((candidate) => candidate.permanent && candidate.bus === 'built-in')
    .map((candidate) => candidate.mac)
    .sort()
    .map((mac) => ['built-in MAC address', mac]);
}

function diskAnchor(record: HardwareRecord): Anchor | undefined {
  const disk = record.disks.find((candidate) => candidate.root);
  // Virtual disks carry made-up identifiers that copies share.
  return disk === undefined || disk.id === null || disk.kind === 'virtual'
    ? undefined
    : [`identifier of ${disk.kind === 'sd' ? 'the card' : 'the disk'}`, disk.id];
}

function lanAnchors(record: HardwareRecord): readonly Anchor[] {
  return record.interfaces.map(({ mac }) => ['MAC address on the LAN', mac]);
}
