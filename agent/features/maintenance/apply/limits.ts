import { MINUTE, SECOND } from '#core/time/time.ts';

export const APPLY_LIMITS = {
  /** The largest file that `robonet apply` reads. */
  fileBytesMax: 256 * 1024,
  /** The most packages that an apply file may give one node. */
  packagesMax: 200,
  /** The most files that an apply file may give one node. */
  filesMax: 100,
  /** The largest total size of the files that an apply file gives one node, whose agent holds them in memory. */
  contentBytesMax: 8 * 1024 * 1024,
  /** The most tasks, such as deployments, of one operation. A file with more is applied by several, one after another. */
  operationTasksMax: 100,
  /** The most new apps that `apply` plans or starts at the same time. */
  concurrentAppsMax: 6,
  /** The time allowed for comparing a node's packages and files with the apply file. */
  compareMsMax: 30 * SECOND,
  /** How long `apply` may go without progress before it counts as stuck. */
  installMsMax: 45 * MINUTE,
  /** The longest wait for new labels to reach the other nodes by gossip after the configuration has changed. */
  gossipMsMax: 15 * SECOND,
  /** The longest wait for a node to announce newly installed Podman or btrfs, which it looks for once a minute. */
  skillsMsMax: 75 * SECOND,
} as const;
