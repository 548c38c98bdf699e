/** Decides from `lsblk` which disks may be overwritten. The running system, mounted disks and fixed disks are refused. */
import * as z from 'zod';
import { formatBytes } from '#core/terminal/size.ts';

/** One disk or partition as `lsblk --json --bytes` describes it. */
export interface BlockDevice {
  readonly name: string;
  readonly path: string;
  readonly type: string;
  readonly size: number;
  readonly model: string | null;
  readonly serial: string | null;
  readonly tran: string | null;
  readonly rm: boolean;
  readonly hotplug: boolean;
  readonly ro: boolean;
  readonly mountpoints: readonly (string | null)[];
  readonly children?: readonly BlockDevice[] | undefined;
}

const deviceSchema: z.ZodType<BlockDevice> = z.lazy(() =>
  z.object({
    name: z.string(),
    path: z.string(),
    type: z.string(),
    size: z.number(),
    model: z.string().nullable(),
    serial: z.string().nullable(),
    tran: z.string().nullable(),
    rm: z.boolean(),
    hotplug: z.boolean(),
    ro: z.boolean(),
    mountpoints: z.array(z.string().nullable()),
    children: z.array(deviceSchema).optional(),
  }),
);
const answerSchema = z.object({ blockdevices: z.array(deviceSchema) });

/** The `lsblk` command whose output `readDevices` parses. */
export const lsblkWords = [
  'lsblk',
  '--json',
  '--bytes',
  '--output',
  'NAME,PATH,TYPE,SIZE,MODEL,SERIAL,TRAN,RM,HOTPLUG,RO,MOUNTPOINTS',
];

/** Parses the JSON output of `lsblk`. */
export function readDevices(json: string): readonly BlockDevice[] {
  return answerSchema.parse(JSON.parse(json)).blockdevices;
}

/**
 * Returns why the block device must not be overwritten, or null if it may be. `isAllowedFixed` allows a disk that is
 * not removable.
 */
export function whyNotDevice(device: BlockDevice, bytesNeeded: number, isAllowedFixed: boolean): string | null {
  const { path, type, size, ro, rm, hotplug, tran } = device;
  if (type !== 'disk' && type !== 'loop')
    return `${path} is not a whole disk; name the disk itself, for example ${path.replace(/p?\d+$/, '')}`;
  const mounted = mountsOf(device);
  const system = mounted.find(({ at }) => at === '/' || at === '[SWAP]' || /^\/(boot|usr|var|home|etc)(\/|$)/.test(at));
  if (system !== undefined)
    return `${path} holds the running system (${system.path} is ${system.at}); it is never written to`;
  const [first] = mounted;
  if (first !== undefined) return `${first.path} is mounted at ${first.at}; unmount it first: umount ${first.path}`;
  if (ro) return `${path} is write-protected; check the lock switch on the side of the card`;
  if (size === 0) return `${path} is a reader without a card`;
  if (size < bytesNeeded) return `${path} has ${formatBytes(size)}, the image needs ${formatBytes(bytesNeeded)}`;
  if (!isAllowedFixed && !rm && !hotplug && tran !== 'usb' && tran !== 'mmc')
    return `${path} is not removable; if it is the right disk, add --fixed-disk`;
  return null;
}

/** Describes a disk for the user, such as "Generic SD/MMC, serial 123, 29.7 GiB". */
export function describeDevice({ model, serial, size }: BlockDevice): string {
  return `${model?.trim() ?? 'unknown model'}, serial ${serial?.trim() ?? 'unknown'}, ${formatBytes(size)}`;
}

function mountsOf(device: BlockDevice): readonly { readonly path: string; readonly at: string }[] {
  const own = device.mountpoints.flatMap((at) => (at === null ? [] : [{ path: device.path, at }]));
  return [...own, ...(device.children ?? []).flatMap(mountsOf)];
}
