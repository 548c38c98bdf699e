/** Limits of package updates, their undo and the watchdog. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const SYSTEM_LIMITS = {
  /** Time for each of these: downloading packages, copying the system, and installing. */
  stepMsMax: 2 * HOUR,
  /** Time for apt to count the outdated packages. */
  countMsMax: 45 * SECOND,
  /**
   * The time after an installation or a boot within which the agent must confirm a package update. Otherwise a roboNet
   * system image or Raspberry Pi OS reboots.
   */
  verdictMsMax: 30 * MINUTE,
  /**
   * The time without a response from systemd after which the hardware watchdog restarts the machine. A busy SD card can
   * stall systemd for minutes.
   */
  watchdogMs: 5 * MINUTE,
} as const;
