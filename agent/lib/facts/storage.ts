/** Reads disks and cards: what they are, how big, which one carries the root file system. */
import { basename } from 'node:path';
import type { FactsRoot } from './facts-root.ts';
import type { Disk, StorageKind } from './facts.ts';
import { limits } from './limits.ts';
import { mountOf, readMounts } from './mounts.ts';
import { cleanName } from './names.ts';

const SECTOR_BYTES = 512;

/** Whole disks, sorted by name. Loop devices, RAM disks and optical drives are skipped. */
export function readDisks(root: FactsRoot): readonly Disk[] {
  const mounted = rootDevice(root);
  const disks: Disk[] = [];
  for (const name of root.list('/sys/block')) {
    if (/^(loop|ram|zram|dm-|md|sr|fd|nbd|mmcblk\d+(boot|rpmb|gp))/.test(name)) continue;
    const bytes = Number(root.text(`/sys/block/${name}/size`) ?? 0) * SECTOR_BYTES;
    if (!(bytes > 0)) continue;
    if (disks.length >= limits.disksMax) break;
    disks.push({
      name,
      kind: storageKind(root, name),
      bytes,
      model: diskModel(root, name),
      id: diskId(root, name),
      root: isOnDisk(mounted, name),
    });
  }
  const only = disks.length === 1 ? disks[0] : undefined;
  // A container or an overlay hides the device; with a single disk there is nothing to mix up.
  return only === undefined || only.root || mounted !== null ? disks : [{ ...only, root: true }];
}

function storageKind(root: FactsRoot, name: string): StorageKind {
  if (name.startsWith('mmcblk')) return root.text(`/sys/block/${name}/device/type`) === 'MMC' ? 'emmc' : 'sd';
  if (name.startsWith('nvme')) return 'nvme';
  if (/^(vd|xvd)/.test(name)) return 'virtual';
  const vendor = `${root.text(`/sys/block/${name}/device/vendor`) ?? ''} ${root.text(`/sys/block/${name}/device/model`) ?? ''}`;
  if (/QEMU|VBOX|VMware|Virtual/i.test(vendor)) return 'virtual';
  const rotational = root.text(`/sys/block/${name}/queue/rotational`);
  return rotational === '1' ? 'hdd' : rotational === '0' ? 'ssd' : 'unknown';
}

function diskModel(root: FactsRoot, name: string): string | null {
  return (
    cleanName(root.text(`/sys/block/${name}/device/model`)) ?? cleanName(root.text(`/sys/block/${name}/device/name`))
  );
}

function diskId(root: FactsRoot, name: string): string | null {
  const places = ['device/cid', 'wwid', 'device/wwid', 'device/serial', 'serial'];
  for (const place of places) {
    const text = cleanName(root.text(`/sys/block/${name}/${place}`));
    if (text !== null && !/^0+$/.test(text)) return text.toLowerCase();
  }
  return null;
}

/** The kernel name of the device mounted at `/`; null behind overlays, images and network roots. */
function rootDevice(root: FactsRoot): string | null {
  const mount = readMounts(root).findLast((entry) => entry.at === '/');
  if (mount === undefined || !mount.source.startsWith('/dev/')) return null;
  if (mount.source === '/dev/root') return /\broot=\/dev\/(\S+)/.exec(root.text('/proc/cmdline') ?? '')?.[1] ?? null;
  return mount.source.slice('/dev/'.length);
}

function isOnDisk(mounted: string | null, disk: string): boolean {
  if (mounted === null) return false;
  const rest = mounted.startsWith(disk) ? mounted.slice(disk.length) : null;
  return rest !== null && (/\d$/.test(disk) ? /^(p\d+)?$/ : /^\d*$/).test(rest);
}

/** The whole disks that hold a path, also through encryption, LVM or RAID. */
export function disksUnder(root: FactsRoot, path: string): readonly string[] {
  const mount = mountOf(readMounts(root), root.target(path) ?? path);
  if (mount === undefined) return [];
  const device = basename(root.target(`/sys/dev/block/${mount.device}`) ?? root.target(mount.source) ?? mount.source);
  const disksOf = (name: string | null): readonly string[] =>
    root
      .list('/sys/block')
      .filter((disk) => isOnDisk(name, disk))
      .flatMap((disk) => {
        const parts = root.list(`/sys/block/${disk}/slaves`);
        return parts.length === 0 ? [disk] : parts.flatMap(disksOf);
      });
  return disksOf(device === 'root' ? rootDevice(root) : device);
}

/**
 * Whether a disk is an SD card, eMMC or USB stick. Sticks and card readers report removable media; SSDs and hard disks
 * on USB do not.
 */
export function isCard(root: FactsRoot, disk: string): boolean {
  return disk.startsWith('mmcblk') || root.text(`/sys/block/${disk}/removable`) === '1';
}
