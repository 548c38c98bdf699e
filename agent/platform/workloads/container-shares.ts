/** Mounts an NFS or CIFS share for a container with the kernel alone, as Docker does. Pure. */
import { isIPv6 } from 'node:net';
import type { ContainerMount } from './container-spec.ts';

type Share = Extract<ContainerMount, { type: 'share' }>;

/**
 * The options with which `mount` or the kernel would mount something other than the approved server and path. An admin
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

/** Returns the share as `mount` names it, such as `nas:/export` or `//nas/media`. */
export function deviceOf({ fileSystem, server, source }: Share): string {
  if (fileSystem === 'cifs') return `//${server}${source}`;
  return `${isIPv6(server) ? `[${server}]` : server}:${source}`;
}

/** Returns the share's line for an fstab file. Such a file keeps a password out of the node's process list. */
export function fstabOf(share: Share, mountPoint: string, options: string): string {
  const forbidden = forbiddenShareOption(options);
  if (forbidden !== undefined) throw new Error(`the share ${deviceOf(share)} cannot have the option ${forbidden}`);
  const escaped = (field: string): string =>
    field.replace(/[ \t\n\r\\]/g, (character) => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`);
  const fields = [deviceOf(share), mountPoint, share.fileSystem, options === '' ? 'defaults' : options];
  return `${fields.map(escaped).join(' ')} 0 0\n`;
}
