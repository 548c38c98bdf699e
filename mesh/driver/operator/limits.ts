/** Limits of operators' connections. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const OPERATOR_LIMITS = {
  /** Open connections of one operator to one member; more are refused. */
  connectionsMax: 64,
  /** Handshakes that a member performs per second; further clients retry. */
  handshakesPerSecond: 30,
  /** Both ends send an empty record this often. */
  heartbeatMs: 5 * SECOND,
  /** A client gives up on a member that is silent for this long. */
  memberSilenceMsMax: 30 * SECOND,
  /** A member closes the connection of a client that is silent for this long. */
  clientSilenceMsMax: 10 * MINUTE,
  /** The time for one address to connect and complete the handshake. */
  connectMsMax: 8 * SECOND,
  /** A client also tries the next member after this long. */
  nextMemberMs: 300,
  /** Members that a client remembers per mesh, online ones first. */
  membersMax: 200,
} as const;
