/** Limits of operators' connections. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const OPERATOR_LIMITS = {
  /** The most open connections of one operator to one member; more are refused. */
  connectionsMax: 64,
  /** The most operator handshakes that a member performs per second; further clients retry. */
  handshakesPerSecond: 30,
  /** The interval at which both ends of an operator's connection send an empty record as a heartbeat. */
  heartbeatMs: 5 * SECOND,
  /** The time of silence from a member after which a client closes the connection. */
  memberSilenceMsMax: 30 * SECOND,
  /** The time of silence from a client after which a member closes the connection. */
  clientSilenceMsMax: 10 * MINUTE,
  /** The longest time that a client takes to connect to one address and complete the handshake. */
  connectMsMax: 8 * SECOND,
  /** The delay after which a connecting client also tries the next member. */
  nextMemberMs: 300,
  /** The most members that a client remembers per mesh, preferring those that are online. */
  membersMax: 200,
} as const;
