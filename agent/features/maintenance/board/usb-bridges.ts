import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';

/**
 * The USB IDs of the ASMedia, JMicron and VIA disk adapters that are unreliable with UAS. images/raspberry-pi turns UAS
 * off for the same IDs.
 */
export const UNRELIABLE_BRIDGES: readonly string[] = [
  '152d:0578',
  '152d:1561',
  '152d:1576',
  '174c:0829',
  '174c:55aa',
  '2109:0715',
];

/** The attached USB-to-SATA bridges that use UAS and are known to hang this board, as `VENDOR:PRODUCT`. */
export function unreliableBridges(facts: FactsRoot): readonly string[] {
  const isPi4 = /^Raspberry Pi (?:Compute Module )?4/.test(facts.text('/proc/device-tree/model') ?? '');
  if (!isPi4) return [];
  const attached = facts.list('/sys/bus/usb/drivers/uas').map((usbInterface) => {
    const device = `/sys/bus/usb/devices/${usbInterface.replace(/:.*/, '')}`;
    return [facts.text(`${device}/idVendor`), facts.text(`${device}/idProduct`)].join(':');
  });
  return UNRELIABLE_BRIDGES.filter((bridge) => attached.includes(bridge));
}
