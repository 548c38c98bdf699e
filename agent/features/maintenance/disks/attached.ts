import { existsSync, lstatSync, readdirSync, readlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { STATE_DIRECTORY } from '#agent/platform/host/paths.ts';

/**
 * The folders in which disks are looked up. udev links only hardware here, so no loop device or RAM disk is ever
 * listed.
 */
const LINK_FOLDERS = ['/dev/disk/by-id', '/dev/disk/by-path'];
const OTHER_DEVICES = /^\/dev\/(?:dm-|md|sr|mmcblk\d+\D)/;

/**
 * Returns the attached whole disks, each with a number that changes when it is plugged in again. Empty unless this is
 * the installed agent.
 */
export function attachedDisks(stateDirectory: string): ReadonlyMap<string, number> {
  const disks = new Map<string, number>();
  if (stateDirectory !== STATE_DIRECTORY) return disks;
  for (const folder of LINK_FOLDERS.filter((each) => existsSync(each)))
    for (const name of readdirSync(folder)) {
      const link = lstatSync(join(folder, name), { throwIfNoEntry: false });
      if (link?.isSymbolicLink() !== true || /-part\d+$/.test(name)) continue;
      const device = resolve(folder, readlinkSync(join(folder, name)));
      if (!OTHER_DEVICES.test(device)) disks.set(device, link.ctimeMs);
    }
  return disks;
}
