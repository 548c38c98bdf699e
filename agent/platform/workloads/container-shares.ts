/**
 * The arguments of mount(2) for an NFS or CIFS share. As under Docker, the `mount` program is not used, because it
 * takes the option `user` for its own, and gives quotes a meaning. Pure.
 */
import { isIPv6 } from 'node:net';
import type { ContainerMount } from './container-spec.ts';

type Share = Extract<ContainerMount, { type: 'share' }>;

/**
 * The options that ask to mount something other than the approved server and path. An admin
 * who approves a share does not see its options, because they may hold a password.
 */
const FORBIDDEN_OPTION =
  /^(?:r?bind|move|remount|loop|offset|u?helper|x-[^=]*|verity\.[^=]*|addr|ip|mountaddr|mounthost|source|unc|path|target|prefixpath)(?==|$)/i;

export function forbiddenShareOption(options: string): string | undefined {
  return options
    .split(',')
    .map((option) => FORBIDDEN_OPTION.exec(option.trim())?.[0])
    .find((name) => name !== undefined);
}

/** Returns the share as the kernel names it, such as `nas:/export` or `//nas/media`. */
export function deviceOf({ fileSystem, server, source }: Share): string {
  if (fileSystem === 'cifs') return `//${server}${source}`;
  return `${isIPv6(server) ? `[${server}]` : server}:${source}`;
}

/** The flags of mount(2), from linux/mount.h, with the option that sets each and the option that clears it. */
const FLAGS = [
  { bit: 1, on: 'ro', off: 'rw' },
  { bit: 2, on: 'nosuid', off: 'suid' },
  { bit: 4, on: 'nodev', off: 'dev' },
  { bit: 8, on: 'noexec', off: 'exec' },
  { bit: 16, on: 'sync', off: 'async' },
  { bit: 64, on: 'mand', off: 'nomand' },
  { bit: 128, on: 'dirsync', off: undefined },
  { bit: 1 << 10, on: 'noatime', off: 'atime' },
  { bit: 1 << 11, on: 'nodiratime', off: 'diratime' },
  { bit: 1 << 21, on: 'relatime', off: 'norelatime' },
  { bit: 1 << 24, on: 'strictatime', off: 'nostrictatime' },
  { bit: 1 << 25, on: 'lazytime', off: 'nolazytime' },
] as const;

/** The options that have a meaning only in /etc/fstab, from which people copy them. */
const FSTAB_OPTION = /^(?:defaults|(?:no)?(?:auto|users?|owner|group)|_netdev|nofail|comment=.*)$/s;

/** Splits a share's options into flags, and the data that its file system gets unchanged. */
export function mountCallOf(share: Share, options: string): { readonly flags: number; readonly data: string } {
  const forbidden = forbiddenShareOption(options);
  if (forbidden !== undefined) throw new Error(`the share ${deviceOf(share)} cannot have the option ${forbidden}`);
  let flags = 0;
  const data: string[] = [];
  // CIFS reads two commas as one comma of a password, so empty options stay.
  for (const option of options.split(',')) {
    const flag = FLAGS.find(({ on, off }) => option === on || option === off);
    if (flag !== undefined) flags = option === flag.on ? flags | flag.bit : flags & ~flag.bit;
    else if (!FSTAB_OPTION.test(option)) data.push(option);
  }
  return { flags, data: data.join() };
}
