/**
 * The refusal codes: all reasons for which a connection, a frame or a request is refused. A code is sent in REJECT and
 * BYE and appears in the event stream; the codes are API, but their texts are not. The texts are shown to people, so
 * they must never contain anything that depends on the peer's bytes.
 */

const texts = {
  FRAME_MAGIC: 'the data is not a roboNet frame; another program may be using this port',
  FRAME_VERSION: 'this agent does not support the frame version; update the older of the two agents',
  FRAME_TYPE: 'the message type is unknown in this protocol version, or is not allowed at this point',
  FRAME_CRC: 'the frame was corrupted in transit (checksum mismatch); the nodes reconnect without a penalty',
  FRAME_SIZE: 'the frame exceeds the current size limit for this peer',
  FRAME_FLAGS: 'reserved bits of the frame header are set',
  AEAD_FAIL:
    'a frame has a valid checksum but fails authentication: the traffic was tampered with, or the session keys are out of sync',
  SEQ: 'the peer skipped or repeated a sequence number inside an authenticated session',
  HS_TIMEOUT: 'the handshake was not completed in time',
  HS_FAIL: 'the handshake could not be verified; the two ends disagree on the keys or the transcript',
  VERSION_FLOOR:
    'the two agents have no protocol version in common, or one offers an older version than before; upgrade the older agent first',
  MESH_MISMATCH: 'the peer belongs to another mesh',
  TOKEN_BAD: 'the invitation belongs to another mesh, or its secret is wrong',
  TOKEN_EXPIRED: 'the invitation has expired; make a new one with "robonet invite"',
  TOKEN_USED: 'the invitation has been used up; make a new one with "robonet invite"',
  LOBBY_FULL: 'too many machines are waiting for approval; approve or deny some, or try again later',
  RATE_LIMIT: 'too many attempts from this address; try again in a minute',
  SLOW_PEER: 'the peer sent too slowly to finish a frame in time',
  SLOW_CONSUMER: 'the peer did not read what was sent to it, and the outbound queue is full',
  DUP_CONN: 'the two nodes dialled each other at once; the other connection is kept',
  IDENTITY_BAD: 'the peer could not prove the identity it claims',
  IDENTITY_STALE: "the peer's state is older than what it signed earlier; it must restart with a newer incarnation",
  IDENTITY_CONTESTED: 'another running machine has the same identity; one of the two is a copy',
  IDENTITY_BARRED: 'this identity has been removed from the mesh',
  CHAIN_MISMATCH: "the peer's record of the shared history differs from this node's",
  CHALLENGE_STALE: 'the peer answered an expired challenge',
  EQUIVOCATION: 'the peer has signed two conflicting statements for the same position in its history',
  RMP_INVALID: 'the message is malformed',
  NOT_PERMITTED: 'the peer’s role or trust level does not permit this',
  QUORUM_UNREACHABLE: 'too few voters are reachable for a quorum; nothing was changed',
  APPROVAL_DENIED: 'an operator denied this request',
  STATE_DEGRADED: "this node's stored state is damaged; it makes no decisions until it has caught up",
} as const;

/** The code of a reason for refusing a connection, a frame or a request. Codes are stable across versions. */
export type RefusalCode = keyof typeof texts;

/** The code of a BYE that closes a session gracefully, without an error. */
export type FarewellCode = 'SHUTDOWN' | 'LEAVE' | 'RENEW';

const farewells: Readonly<Record<FarewellCode, string>> = {
  SHUTDOWN: 'the node is stopping and will be back',
  LEAVE: 'the node is leaving the mesh permanently',
  RENEW: 'the session has reached its age limit and is reopened',
};

/** All refusal codes (W-17). */
export const refusalCodes: readonly RefusalCode[] = Object.keys(texts).filter(isRefusalCode);

/** Returns a general one-sentence description of a refusal or BYE code. */
export function refusalText(code: RefusalCode | FarewellCode): string {
  return isRefusalCode(code) ? texts[code] : farewells[code];
}

export function isRefusalCode(code: string): code is RefusalCode {
  return Object.hasOwn(texts, code);
}

/** Whether a code from the wire stands for a graceful close. */
export function isFarewellCode(code: string): code is FarewellCode {
  return Object.hasOwn(farewells, code);
}
