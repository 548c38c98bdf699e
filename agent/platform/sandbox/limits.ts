/** Limits of sandboxed commands. */
import { SECOND } from '#core/time/time.ts';

export const SANDBOX_LIMITS = {
  /** Time between SIGTERM and SIGKILL. */
  graceMs: SECOND,
  /** Default memory limit of a command, as a share of the machine's memory. */
  memoryShareDefault: 0.5,
  /** Largest memory limit of a command, as a share of the machine's memory. */
  memoryShareMax: 0.8,
  /** The most processes and threads of one sandboxed command. */
  processesMax: 128,
  /** Devices in one grant, and writable folders in one grant. */
  grantedPathsMax: 8,
} as const;
