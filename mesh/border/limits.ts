/** Named bounds of a border, each with what happens at it (docs/LIMITS.md). */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const BORDER_LIMITS = {
  /** Connections of strangers and sites together; more are closed at once. */
  linesMax: 64,
  /** From the first byte until both sides have shown who stands behind them; then the connection is closed. */
  meetingMsMax: 20 * SECOND,
  /** A line is closed after so long, and both sides show again who stands behind them. */
  lineMsMax: HOUR,
  /** Between attempts to reach a site; it doubles from the first to the second. */
  redialMsMin: SECOND,
  redialMsMax: MINUTE,
  /** A site that refuses us is not asked again before as many steps of that. */
  refusalsMin: 3,
  /** Letters that are not confirmed within so long are sent again. */
  mailMsMax: 15 * SECOND,
  /** Letters of one site that go into our log, which is kept for ever: so many a second where something is allowed to it, else an hour; `messagesWaitingMax` at once. Others wait there. */
  messagesPerSecond: 1,
  messagesPerHourOfStrangers: 6,
  /** How far the other side has read is written down with the next entry, or after so long. */
  readMsMax: 10 * SECOND,
  /** What this mesh can do is told again at most so often. */
  newsMsMin: 5 * SECOND,
  /** A line on which nothing was heard for so long is closed. */
  silentMsMax: 45 * SECOND,
  pingMs: 15 * SECOND,
  /** The trust history of a site is written down when its level changes, and after so long. */
  trustMsMax: 6 * HOUR,
  /** A frame of a line. */
  payloadBytesMax: 65_536,
  /** Meshes that asked to federate and are not known here; the oldest is forgotten. An event tells of one of them at most so often: anybody can be many. */
  applicantsMax: 8,
  applicantsToldMs: MINUTE,
  /** Meshes behind one neighbour that are remembered; more are not taken. */
  routesMax: 64,
  skillsMax: 32,
  /** All that one neighbour is told at once; the farthest meshes are left out. */
  newsBytesMax: 32_768,
} as const;
