import { statfsSync } from 'node:fs';

/** The free space below which a failed write is attributed to a full disk. */
export const FULL_BYTES = 1_024 * 1_024;

/** Whether the file system of `path` has less than `FULL_BYTES` free. Throws if `path` cannot be read. */
export function isDiskFull(path: string): boolean {
  const { bavail, bsize } = statfsSync(path);
  return bavail * bsize < FULL_BYTES;
}
