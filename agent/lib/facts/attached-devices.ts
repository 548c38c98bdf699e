/** Lists the devices that an app can name. `/dev` says which exist, and `/sys` what they are. */
import { posix } from 'node:path';
import { type Device, DEVICE_KINDS } from '#mesh/node/state/views.ts';
import { BY_ID_FOLDERS, USB_ID_FOLDER } from './device-names.ts';
import { isCamera } from './devices.ts';
import type { FactsRoot } from './facts-root.ts';
import { cleanName } from './names.ts';

const USB_FILES = '/dev/bus/usb';
const HUB_CLASS = '09';

/**
 * The kinds of hardware devices, and where to find each. `ttyS*` is left out, because a PC has those files without the
 * ports. `nameFile` is relative to the device's folder in `sys`.
 */
const CLASSES = [
  { kind: 'serial', file: /^\/dev\/tty(?:USB|ACM|AMA)\d+$/, sys: '/sys/class/tty', nameFile: 'device/interface' },
  { kind: 'video', file: /^\/dev\/video\d+$/, sys: '/sys/class/video4linux', nameFile: 'name' },
  { kind: 'sound', file: /^\/dev\/snd\/controlC\d+$/, sys: '/sys/class/sound', nameFile: 'device/id' },
  { kind: 'gpio', file: /^\/dev\/gpiochip\d+$/, sys: '/sys/bus/gpio/devices', nameFile: 'of_node/name' },
  { kind: 'i2c', file: /^\/dev\/i2c-\d+$/, sys: '/sys/class/i2c-dev', nameFile: 'name' },
] as const;

const pathsIn = (root: FactsRoot, folder: string): readonly string[] =>
  root.exists(folder) ? root.list(folder).map((name) => `${folder}/${name}`) : [];

/**
 * Lists the device files under /dev, cheaply. The list changes whenever a device is plugged in or out, because a USB
 * device gets a new number each time.
 */
export function listDeviceFiles(root: FactsRoot): readonly string[] {
  const folders = ['/dev', '/dev/snd', ...Object.values(BY_ID_FOLDERS), ...pathsIn(root, USB_FILES)];
  return folders.flatMap((folder) => pathsIn(root, folder));
}

/**
 * Lists the attached hardware devices, those with stable names first. A USB device has the kind `usb` only if it has no
 * file of another kind.
 */
export function readAttachedDevices(root: FactsRoot): readonly Device[] {
  const files = listDeviceFiles(root);
  const usb = readUsbDevices(root).filter(({ device }) => files.includes(device.path));
  const unclaimed = new Set(usb);
  const devices: Device[] = [];
  for (const { kind, file, sys, nameFile } of CLASSES) {
    const links = files.filter((path) => posix.dirname(path) === BY_ID_FOLDERS[kind]);
    const linksTo = Map.groupBy(links, (link) => root.target(link));
    for (const path of new Set([...linksTo.keys(), ...files.filter((each) => file.test(each))])) {
      if (path === null) continue;
      const folder = `${sys}/${posix.basename(path)}`;
      const owner = usb.find((each) => root.target(folder)?.startsWith(`${each.folder}/`) === true);
      const name = owner?.device.name ?? cleanName(root.text(`${folder}/${nameFile}`)) ?? '';
      const stableNames = [...(linksTo.get(path) ?? []), ...(owner?.device.stableNames ?? [])];
      if (owner !== undefined) unclaimed.delete(owner);
      if (kind !== 'video' || stableNames.length > 0 || isCamera(name)) devices.push({ kind, path, name, stableNames });
    }
  }
  const orderOf = ({ kind, stableNames }: Device): number =>
    stableNames.length > 0 ? DEVICE_KINDS.indexOf(kind) : DEVICE_KINDS.length;
  return [...devices, ...Array.from(unclaimed, ({ device }) => device)].sort((a, b) => orderOf(a) - orderOf(b));
}

/** Returns the device files that a program opens to use a hardware device. */
export function filesOf(root: FactsRoot, { kind, path }: Device): readonly string[] {
  if (kind !== 'sound') return [path];
  const cardOf = (file: string): string | undefined => /C\d+/.exec(file)?.[0];
  return pathsIn(root, '/dev/snd').filter((file) => cardOf(file) === cardOf(path) || file === '/dev/snd/timer');
}

/** Returns udev's `by-path` links to a device file, which name the port that the device is plugged into. */
export function portNamesOf(root: FactsRoot, path: string): readonly string[] {
  const links = Object.values(BY_ID_FOLDERS).flatMap((folder) => pathsIn(root, folder.replace('by-id', 'by-path')));
  return links.filter((link) => root.target(link) === path);
}

function readUsbDevices(root: FactsRoot): readonly { readonly folder: string; readonly device: Device }[] {
  return pathsIn(root, '/sys/bus/usb/devices').flatMap((link) => {
    const read = (attribute: string): string => cleanName(root.text(`${link}/${attribute}`)) ?? '';
    if (read('idVendor') === '' || read('bDeviceClass') === HUB_CLASS) return [];
    const id = [read('idVendor'), read('idProduct'), read('serial').replaceAll(/[^\w.]/g, '_')];
    const device: Device = {
      kind: 'usb',
      path: `${USB_FILES}/${read('busnum').padStart(3, '0')}/${read('devnum').padStart(3, '0')}`,
      name: read('product'),
      stableNames: [`${USB_ID_FOLDER}/${id.filter(Boolean).join('-')}`],
    };
    return [{ folder: root.target(link) ?? link, device }];
  });
}
