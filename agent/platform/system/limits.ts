/** Limits of package updates, their undo and the watchdog. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const SYSTEM_LIMITS = {
  /** Time for each of these: downloading packages, copying the system, and installing. */
  stepMsMax: 2 * HOUR,
  /** Time for apt to count the outdated packages. */
  countMsMax: 45 * SECOND,
  /** A card reboots unless its agent has judged an update this long after the installation or the boot. */
  verdictMsMax: 30 * MINUTE,
  /** A card restarts once systemd has not responded for this time. A busy SD card can stall it for minutes. */
  watchdogMs: 5 * MINUTE,
} as const;
