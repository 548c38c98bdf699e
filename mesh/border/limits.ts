/** Limits of connections to federated meshes. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const BORDER_LIMITS = {
  /** Federation connections, authenticated or not; more are closed at once. */
  linesMax: 64,
  /** Time from the first byte to mutual authentication; then the connection is closed. */
  meetingMsMax: 20 * SECOND,
  /** Age at which a connection is closed and authenticated again. */
  lineMsMax: HOUR,
  /** First delay between connection attempts; it doubles each time. */
  redialMsMin: SECOND,
  /** Longest delay between connection attempts. */
  redialMsMax: MINUTE,
  /** After a site refuses a connection, the backoff starts at this many doublings. */
  refusalsMin: 3,
  /** Unacknowledged messages are resent after this time. */
  mailMsMax: 15 * SECOND,
  /** Messages written to the log from a site with any permission, in bursts of `messagesWaitingMax`. The rest stay queued at the sender. */
  messagesPerSecond: 1,
  /** Replaces `messagesPerSecond` for a site without any permission. */
  messagesPerHourOfStrangers: 6,
  /** The peer's read position is recorded with the next entry, or after this time. */
  readMsMax: 10 * SECOND,
  /** Shortest interval between announcements of this mesh's capabilities. */
  newsMsMin: 5 * SECOND,
  /** A connection that is silent for this long is closed. */
  silentMsMax: 45 * SECOND,
  /** Time between pings on a connection. */
  pingMs: 15 * SECOND,
  /** A site's trust history is saved when its level changes, and at this interval. */
  trustMsMax: 6 * HOUR,
  /** Unanswered task calls on one connection, in each direction. */
  callsMax: 128,
  /** Size of one task call. */
  callBytesMax: 60_000,
  /** Payload of one frame. */
  payloadBytesMax: 65_536,
  /** Unknown meshes that asked to federate; the oldest is forgotten. */
  applicantsMax: 8,
  /** Shortest interval between events about unknown meshes that ask to federate. */
  applicantsToldMs: MINUTE,
  /** Routes remembered per neighbouring mesh; more are ignored. */
  routesMax: 64,
  /** Skills in a site's summary. */
  skillsMax: 32,
  /** Bytes of one announcement to a neighbour; the farthest meshes are left out. */
  newsBytesMax: 32_768,
} as const;
