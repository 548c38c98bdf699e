/** Limits and timing of network changes, and of the recovery of a lost network. */
import { DAY, HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const NETWORK_LIMITS = {
  /** The time allowed for new network settings to work. After it, the agent reverts them. */
  trialMs: 90 * SECOND,
  /** The time allowed for new network settings to work on a remote device, which takes longer to notice a dead link. */
  remoteTrialMs: 3 * MINUTE,
  /** The time after which systemd reverts new network settings, in case the agent has stopped. */
  revertMs: 4 * MINUTE,
  /** The time between the checks of new network settings. Two checks in a row must pass. */
  checkMs: 3 * SECOND,
  /** Time for a Wi-Fi network to appear before it counts as out of range. */
  scanMs: 20 * SECOND,
  /**
   * The time after its start within which a node with a fixed address must reach a gateway. Otherwise it tries DHCP
   * once.
   */
  rescueMs: 10 * MINUTE,
  /** The time between the checks of whether the gateway responds. */
  gatewayCheckMs: 30 * SECOND,
  /**
   * The time without a gateway before the first attempt to recover the network. The time between attempts then doubles.
   */
  recoveryDelayMs: MINUTE,
  /** The longest time between two attempts to recover the network. */
  recoveryDelayMsMax: 5 * MINUTE,
  /** Time between the first two restarts of the network service in one outage. It then doubles. */
  restartDelayMs: 20 * MINUTE,
  /** Longest time between two restarts of the network service. */
  restartDelayMsMax: 6 * HOUR,
  /** Time between the updates of the copy of the working network profiles. */
  profileCopyMs: HOUR,
  /** Running time for which `status` shows that a node has recovered its network. */
  recoveryShownMs: DAY,
  /** Running time for which `status` shows that a network profile was restored. */
  restoreShownMs: 7 * DAY,
  /** The most Wi-Fi networks that one node can have. */
  wifiNetworksMax: 16,
  /** The most name servers of a fixed address. */
  nameServersMax: 3,
  /** The most nodes in one change of network settings. */
  nodesMax: 100,
} as const;
