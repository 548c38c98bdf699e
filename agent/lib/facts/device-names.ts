/** The names that mean the same device on every node, whatever its number there. Pure. */
import type { Device } from '#mesh/node/state/views.ts';

/** The folders in which udev keeps stable links to hardware devices, by kind. */
export const BY_ID_FOLDERS: Readonly<Record<string, string>> = {
  serial: '/dev/serial/by-id',
  video: '/dev/v4l/by-id',
  sound: '/dev/snd/by-id',
};

/**
 * The prefix of a USB device's stable name, followed by `/VENDOR-PRODUCT[-SERIAL]`. The folder does not exist; the name
 * is a path so that it fits wherever a device is named.
 */
export const USB_ID_FOLDER = '/dev/usb-id';

export const isUsbId = (path: string): boolean => path.startsWith(`${USB_ID_FOLDER}/`);

export const isStableName = (path: string): boolean =>
  isUsbId(path) || Object.values(BY_ID_FOLDERS).some((folder) => path.startsWith(`${folder}/`));

/**
 * Returns the first hardware device with this stable name. A USB identity without a serial number matches every device
 * of that model.
 */
export function findDevice(devices: readonly Device[] | undefined, wanted: string): Device | undefined {
  const isModel = isUsbId(wanted) && /\/[\da-f]{4}-[\da-f]{4}$/.test(wanted);
  const matches = (name: string): boolean => name === wanted || (isModel && name.startsWith(`${wanted}-`));
  return devices?.find(({ stableNames }) => stableNames.some(matches));
}

/**
 * Returns the separate hardware devices of one node that a name could mean. The ports of one device share a USB
 * identity too, but each has its own udev link. Of two identical USB devices, only one has the link.
 */
export function devicesCalled(devices: readonly Device[], wanted: string): readonly Device[] {
  const first = findDevice(devices, wanted);
  if (first === undefined) return [];
  const identityOf = ({ stableNames }: Device): string | undefined => stableNames.find(isUsbId);
  const hasLink = ({ stableNames }: Device): boolean => stableNames.some((name) => !isUsbId(name));
  const isTwin = (other: Device): boolean => {
    const fits = findDevice([other], wanted) !== undefined;
    if (identityOf(other) !== identityOf(first)) return fits;
    const isSameModel = identityOf(first) !== undefined && other.name === first.name;
    return (fits || isSameModel) && !(hasLink(first) && hasLink(other));
  };
  return devices.filter((other) => other === first || (other.kind === first.kind && isTwin(other)));
}
