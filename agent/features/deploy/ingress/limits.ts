import { DAY, SECOND } from '#core/time/time.ts';

export const INGRESS_LIMITS = {
  /** The most published names in a mesh. */
  namesMax: 500,
  /** The TTL of a name's record, in mDNS and DNS. */
  ttlSeconds: 5,
  /** The timeout for connecting to a backend. It allows for one lost SYN. */
  connectMs: 1.5 * SECOND,
  /** The timeout for connecting to a backend through its node's agent. */
  tunnelConnectMs: 4 * SECOND,
  /** The most tunnels to one node. The rest of the streams between two nodes stay free for other features. */
  tunnelsMax: 384,
  /** How long a node that has declined a tunnel is reached without one. */
  declinedMs: 5 * SECOND,
  /** How long a request waits for a replica that is starting. */
  holdMs: 5 * SECOND,
  /** How long a request waits for a replica during an update. */
  updateHoldMs: 120 * SECOND,
  /** How long a replica's stop waits for its connections. */
  drainMs: 10 * SECOND,
  /** The most connections for each listener. Each connection takes two of the agent's 8,192 file descriptors. */
  connectionsMax: 1_024,
  /** The largest header of a request or a response. */
  headerBytesMax: 65_536,
  /** The most concurrent requests on one HTTP/2 connection. */
  streamsMax: 100,
  /** The most nodes that get the DNS token, unless --on names them. */
  keyNodesMax: 3,
  /** How long before its expiry the local authority is reported. */
  authorityWarningMs: 90 * DAY,
  /** The most flows through one UDP port; the least recently used flow is closed for a new one. */
  udpFlowsMax: 512,
  /** How long a UDP flow may be idle before it is closed. */
  udpIdleMs: 30 * SECOND,
  /** How often a proxy checks that it can reach the backends. */
  reachMs: 5 * SECOND,
  /** How long a stopping agent tries to report to the other nodes that it is no longer a proxy. */
  withdrawMs: SECOND,
  /** How long a restarting agent waits for the interim proxy. */
  interimStartMs: 10 * SECOND,
  /** The longest time that the interim proxy runs. */
  interimMsMax: 180 * SECOND,
  /** Time before a contested mDNS name is probed again. The delays for ports and the floating address derive from it. */
  retryMs: 10 * SECOND,
  /** How long a node leaves a name alone after last hearing it from a mesh that was restored from its own. */
  replacedMs: DAY,
} as const;
