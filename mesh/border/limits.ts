/** Limits of connections to federated meshes. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const BORDER_LIMITS = {
  /** The most federation connections, authenticated or not; more are closed at once. */
  linesMax: 64,
  /**
   * The longest time from the first byte of a federation connection to mutual authentication; then the connection is
   * closed.
   */
  meetingMsMax: 20 * SECOND,
  /** The age at which a federation connection is closed and authenticated again. */
  lineMsMax: HOUR,
  /** The first delay between attempts to connect to a site; it doubles after each failure. */
  redialMsMin: SECOND,
  /** The longest delay between attempts to connect to a site. */
  redialMsMax: MINUTE,
  /** The number of doublings at which the reconnect delay starts after a site has refused a connection. */
  refusalsMin: 3,
  /** The time after which unacknowledged federation messages are resent. */
  mailMsMax: 15 * SECOND,
  /**
   * The rate at which messages from a site with any permission are written to the log, in bursts of
   * `messagesWaitingMax`. Further messages stay queued at the sender.
   */
  messagesPerSecond: 1,
  /** The hourly rate at which messages from a site without any permission are written to the log. */
  messagesPerHourOfStrangers: 6,
  /**
   * The longest delay before a site's acknowledgement of messages is recorded in the log. An earlier entry for that
   * site records it sooner.
   */
  readMsMax: 10 * SECOND,
  /** Shortest interval between announcements of this mesh's capabilities. */
  newsMsMin: 5 * SECOND,
  /** The time without a message after which a federation connection is closed. */
  silentMsMax: 45 * SECOND,
  /** The time between pings on a federation connection. */
  pingMs: 15 * SECOND,
  /** The interval at which a site's trust history is saved. It is also saved when the site's trust level changes. */
  trustMsMax: 6 * HOUR,
  /** The most unanswered task calls on one federation connection, in each direction. */
  callsMax: 128,
  /** The largest task call between sites. */
  callBytesMax: 60_000,
  /** The largest payload of one frame on a federation connection. */
  payloadBytesMax: 65_536,
  /** The most unknown meshes that are remembered after asking to federate; the oldest is forgotten. */
  applicantsMax: 8,
  /** Shortest interval between events about unknown meshes that ask to federate. */
  applicantsToldMs: MINUTE,
  /** The most routes that are announced to or accepted from one neighbouring mesh. */
  routesMax: 64,
  /** The most skills in the capability summary that a site announces. */
  skillsMax: 32,
  /** The largest announcement to a neighbouring mesh; the farthest meshes are left out to fit. */
  newsBytesMax: 32_768,
} as const;
