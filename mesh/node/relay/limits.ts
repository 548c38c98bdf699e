/** Limits of relayed links and remote devices. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const RELAY_LIMITS = {
  /** Circuits that one member has opened through a relay; more are refused. */
  circuitsPerMemberMax: 1_024,
  /** All circuits of a node; more are refused. */
  circuitsMax: 4_096,
  /** Circuits that a remote device has opened through a relay. */
  circuitsPerDeviceMax: 32,
  /** Circuits from one member to another; more are refused. */
  circuitsPerPairMax: 2,
  /** Rate at which one link may open circuits; more are refused. */
  opensPerSecond: 20,
  /** Circuits that one link may open in a burst. */
  opensBurst: 128,
  /** Unsent bytes on one link. A circuit that adds to them is closed. */
  backlogBytesMax: 3 * 1024 * 1024,
  /** Unsent bytes on all links with circuits. A circuit that adds to them is closed. */
  backlogTotalBytesMax: 32 * 1024 * 1024,
  /** Unread bytes of a relayed peer that exceeds its rate; then its circuit is closed. */
  unreadBytesMax: 512 * 1024,
  /** How long direct dials are tried alone. */
  directFirstMs: 2 * SECOND,
  /** First delay between attempts to link through a relay. */
  retryMsMin: 500,
  /** Longest delay between attempts to link through a relay. */
  retryMsMax: 2 * MINUTE,
  /** Attempts after which calls no longer wait for a relayed link. */
  attemptsAwaited: 4,
  /** Linked members that are asked for a relay at once. */
  askedMax: 16,
  /** A member that has answered a direct dial, or whose first handshake has timed out, gets no relayed one for this long. */
  answeredMs: 40 * SECOND,
  /** Joining machines that a member forwards to a voter at once. */
  forwardedJoinsMax: 8,
  /** How long a member forwards one joining machine. */
  forwardedJoinMsMax: 10 * MINUTE,
  /** Sources whose first attempt to join is remembered; beyond it the list is cleared. */
  joinSourcesMax: 256,
  /** Silence after which a remote device pings its watcher. Some routers forget a connection after 30 s. */
  keepAliveMs: 25 * SECOND,
  /** The same on its other direct links. */
  standbyKeepAliveMs: 4 * MINUTE,
  /** The other end waits this much longer, so that only one of them pings. */
  keepAliveSlackMs: 5 * SECOND,
  /** A link that stays silent for this long after such a ping is closed. */
  keepAliveTimeoutMs: 20 * SECOND,
  /** A member that nobody has reported for this long is suspect. */
  suspectMs: 5 * SECOND,
  /** A member that nobody has reported for this long is down. */
  downMs: 15 * SECOND,
  /** Changes of liveness are collected for this long before they are reported. */
  reportDelayMs: 100,
  /** Interval at which a remote device hears of changes among the other remote devices. */
  fleetReportMs: 15 * MINUTE,
  /** Absent members that a remote device is told of. */
  absentMax: 256,
  /** Addresses from a join that are kept for finding the mesh again. */
  entryPointsMax: 16,
  /** Longest delay between dials to the mesh's public addresses without any direct link. */
  entryRetryMsMax: 30 * SECOND,
  /** Longest delay between dials to the mesh's public addresses with a direct link. */
  entryLinkedRetryMsMax: 5 * MINUTE,
  /** A public address that has led to this node itself is not dialled for this long. */
  ownEntryMs: HOUR,
} as const;
