/**
 * This computer's paths and modes in the form that nodes use. On Windows, `C:\apps` is `/C:/apps`, and `\\nas\apps` is
 * `/UNC:/nas/apps`. Elsewhere nothing changes.
 */
import type { Stats } from 'node:fs';
import { sep } from 'node:path';

export const HAS_WINDOWS_PATHS = sep === '\\';

/** Whether a path in the portable form (`/C:/apps`) came from Windows. Works on any operating system. */
export const isFromWindows = (path: string): boolean => /^\/(?:[A-Z]|UNC):(?:\/|$)/.test(path);

export function fromWindows(path: string): string {
  return path
    .replaceAll('\\', '/')
    .replace(/^\/\//, '/UNC:/')
    .replace(/^[a-z]:/i, (drive) => `/${drive.toUpperCase()}`);
}

export const portablePath = (path: string): string => (HAS_WINDOWS_PATHS ? fromWindows(path) : path);

export function nativePath(path: string): string {
  if (!HAS_WINDOWS_PATHS) return path;
  return path
    .replace(/^\/UNC:/, '/')
    .replace(/^\/([A-Z]:)\/?/, '$1/')
    .replaceAll('/', '\\');
}

/**
 * Returns a file's permission bits, or 0o755 on Windows. Windows has no execute bits, without which a container could
 * enter no folder and run no script.
 */
export const portableMode = ({ mode }: Stats): number => (HAS_WINDOWS_PATHS ? 0o755 : mode & 0o777);

/** Whether a name from a node would lead out of the folder that it is created in. */
export const escapesFolder = (name: string): boolean => name === '..' || (HAS_WINDOWS_PATHS && /[\\:]/.test(name));
