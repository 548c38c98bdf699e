import { DAY, SECOND } from '#core/time/time.ts';

export const INGRESS_LIMITS = {
  /** Published names in a mesh. */
  namesMax: 64,
  /** Of a name's record, in mDNS and DNS. */
  ttlSeconds: 5,
  /** Allows for one lost SYN. */
  connectMs: 1.5 * SECOND,
  /** How long a request waits for a replica that is starting. */
  holdMs: 5 * SECOND,
  /** The same during an update. */
  updateHoldMs: 120 * SECOND,
  /** How long a replica's stop waits for its connections. */
  drainMs: 10 * SECOND,
  /** For each listener. Each connection takes two of the agent's 8,192 descriptors. */
  connectionsMax: 1_024,
  /** Of a request or a response. */
  headerBytesMax: 65_536,
  /** Concurrent requests on one HTTP/2 connection. */
  streamsMax: 100,
  /** Nodes that get the DNS token, unless --on names them. */
  keyNodesMax: 3,
  /** How long before its expiry the local authority is reported. */
  authorityWarningMs: 90 * DAY,
  /** Flows through one UDP port; the least recently used one gives way. */
  udpFlowsMax: 512,
  /** A UDP flow that is idle for this long is closed. */
  udpIdleMs: 30 * SECOND,
  /** How often a proxy checks that it can reach the backends. */
  reachMs: 5 * SECOND,
  /** How long a stopping agent tries to tell the others that it is no proxy any more. */
  withdrawMs: SECOND,
  /** How long a restarting agent waits for the interim proxy. */
  interimStartMs: 10 * SECOND,
  /** The longest that the interim proxy runs. */
  interimMsMax: 180 * SECOND,
  /** Time before a contested mDNS name is probed again. The delays for ports and the floating address derive from it. */
  retryMs: 10 * SECOND,
  /** A node leaves a name alone for this long after it last heard it from a mesh that was restored from its own. */
  replacedMs: DAY,
} as const;
