/** Limits and timing of network changes. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const NETWORK_LIMITS = {
  /** Time for new settings to work; otherwise the agent reverts them. */
  trialMs: 90 * SECOND,
  /** That time on a remote device, which takes longer to notice a dead link. */
  remoteTrialMs: 3 * MINUTE,
  /** Time after which systemd reverts them, should the agent have stopped. */
  revertMs: 4 * MINUTE,
  /** Time between the checks of new settings. Two in a row must pass. */
  checkMs: 3 * SECOND,
  /** Time for a Wi-Fi network to appear before it counts as out of range. */
  scanMs: 20 * SECOND,
  /** Time after its start in which a node with a fixed address must reach a gateway; otherwise it tries DHCP once. */
  rescueMs: 10 * MINUTE,
  /** Wi-Fi networks of one node; a further one is refused. */
  wifiNetworksMax: 16,
  /** Name servers of a fixed address; more are refused. */
  nameServersMax: 3,
  /** Nodes in one change; more are refused. */
  nodesMax: 100,
} as const;
