import { MINUTE, SECOND } from '#core/time/time.ts';

export const APPLY_LIMITS = {
  /** Of the apply file. */
  fileBytesMax: 256 * 1024,
  /** Packages for one node; more are refused. */
  packagesMax: 200,
  /** Files for one node; more are refused. */
  filesMax: 100,
  /** All files of one node together. Its agent holds them in memory. */
  contentBytesMax: 8 * 1024 * 1024,
  /** Time for comparing a node with its wanted state. */
  compareMsMax: 30 * SECOND,
  /** How long `apply` may go without progress before it counts as stuck. */
  installMsMax: 45 * MINUTE,
  /** New labels reach the other members by gossip, after the configuration has changed. */
  gossipMsMax: 15 * SECOND,
  /** A node looks for Podman and btrfs once a minute. */
  skillsMsMax: 75 * SECOND,
} as const;
