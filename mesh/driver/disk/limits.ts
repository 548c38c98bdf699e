/** Limits for a full or failing state disk. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const STATE_DISK_LIMITS = {
  /** Interval for checking free disk space. */
  diskLookMs: 5 * SECOND,
  /** Longest wait between attempts to resume on a disk that keeps failing. */
  diskRetryMsMax: MINUTE,
  /** Space reserved for the mesh's own writes on a full disk; at most 1/32 of the disk. */
  diskReserveBytes: 4 * 1024 * 1024,
} as const;
