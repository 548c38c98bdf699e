/** Limits of a connection. */
import { DAY, MINUTE, SECOND } from '#core/time/time.ts';
import { LEVEL_PERMISSIONS } from '#mesh/trust/permissions.ts';

export const SESSION_LIMITS = {
  /** Total time from accept to HS3; then REJECT `HS_TIMEOUT`. */
  handshakeMsMax: 5 * SECOND,
  /** That time through a relay, for a dial across the internet, and from a member's public address. */
  distantHandshakeMsMax: 15 * SECOND,
  /** How long an invited machine waits for its handshake. A retry would start at the end of a busy voter's accept queue. */
  joiningHandshakeMsMax: 20 * SECOND,
  /** How much longer a handshake may take while this node's own event loop is late. */
  handshakeGraceMsMax: 20 * SECOND,
  /** Payload before authentication; a larger one is refused with `FRAME_SIZE` before it is buffered. */
  preAuthBytesMax: 2_048,
  /** Bytes of establishment events in one EST during a handshake; a longer log uses more messages (`RATE_LIMIT`, `HS_TIMEOUT`). */
  logPieceBytesMax: 1_800,
  /** Frames per second from a machine in the lobby. */
  lobbyFramesPerSecond: 2,
  /** Time for a header after its first byte; then `SLOW_PEER`. */
  headerMsMax: 5 * SECOND,
  /** Time for a payload after its header, unless it keeps the minimum rate; then `SLOW_PEER`. */
  payloadMsMax: 10 * SECOND,
  /** The rate that a payload must keep to take longer than `payloadMsMax`. */
  payloadBytesPerSecondMin: 16_384,
  /** Time for a whole frame on such a link, and on a remote device's. TCP resumes slowly after an outage. */
  distantFrameMsMax: 90 * SECOND,
  /** Unsent bytes to one peer. At half, gossip is dropped; at three quarters, bulk data waits; at the limit, the link closes with `SLOW_CONSUMER`. */
  outboundBytesMax: 8 * 1024 * 1024,
  /** Partial frames on all connections; beyond it connections are closed (`RATE_LIMIT`), unauthenticated ones first, then by trust. */
  inboundBytesMax: 64 * 1024 * 1024,
  /** Messages from one event-loop turn in one frame. */
  batchEntriesMax: 256,
  /** Bytes of the messages that share one frame. */
  batchBytesMax: 65_536,
  /** Calls after which a frame is sent before the turn ends, if the peer's frame rate allows. */
  earlyEntries: 32,
  /** A session whose frames follow each other this closely sets up its next ciphers in advance. */
  busyGapMsMax: 20,
  /** Length of a slot. A checkpoint is sent every slot, and in BYE. */
  slotMs: MINUTE,
  /** Frames after which a checkpoint is sent early. */
  checkpointFrames: 1_024,
  /** Bytes after which a checkpoint is sent early. */
  checkpointBytes: 16 * 1024 * 1024,
  /** Slots between the challenges, and so the checkpoints, of a remote device's idle link. */
  remoteChallengeSlots: 15,
  /** Checkpoints after which a direction is re-keyed: 15 min at one per slot. */
  rekeyCheckpoints: 15,
  /** Age of a session; then BYE `RENEW` and a new handshake. */
  sessionMsMax: DAY,
  /** Handshakes remembered by ephemeral key, to detect replays; the oldest is forgotten. */
  handshakesRememberedMax: 2_048,
  /** Time after ACCEPT within which a link must be resumed (VOID). */
  resumeMsMax: 10 * SECOND,
} as const;

export const GATE_LIMITS = {
  /** Half-open connections in total; more are closed at once with `RATE_LIMIT`. */
  halfOpenMax: 64,
  /** Half-open connections per source; more are closed at once with `RATE_LIMIT`. */
  halfOpenPerSourceMax: 4,
  /** Half-open connections of one machine with several addresses, identified by its hardware address. */
  halfOpenPerMachineMax: 16,
  /** Factor by which such a machine may exceed one source's rate of new connections. */
  connectionsPerMachineFactor: 4,
  /** New connections per source. */
  connectionsPerMinute: 10,
  /** New connections from one source in a burst. */
  connectionBurst: 10,
  /** Full handshakes per second; half are reserved for addresses where members were last seen. */
  handshakesPerSecond: 20,
  /** Longest retry-after sent to a caller when the handshake budget is used up. */
  retryAfterMsMax: 20 * SECOND,
  /** Established connections in total. */
  connectionsMax: 256,
  /** Sources remembered; the longest idle is forgotten. */
  sourcesMax: 4_096,
  /** Event lines per second caused by one source; the rest are only counted. */
  logLinesPerSecond: 10,
  /** Event lines per second caused by all sources. */
  logLinesPerSecondTotal: 50,
} as const;

/** What a peer of one trust level may send per second; more is throttled without a penalty. */
export interface LevelRate {
  readonly framesPerSecond: number;
  readonly bytesPerSecond: number;
}

/**
 * Inbound rates by trust level (docs/internals/protocols/trust.md §4). Buckets hold `RATE_BURST_SECONDS` of it, so that the heartbeats, checkpoint and gossip of a
 * newcomer's first seconds fit into a few frames per second.
 */
export const LEVEL_RATES: readonly LevelRate[] = LEVEL_PERMISSIONS.map((level) => ({
  framesPerSecond: level.framesPerSecondMax,
  bytesPerSecond: level.bytesPerSecondMax,
}));

/** For verified and invited members: more than any link carries, as numbers that ACCEPT can state to every release. */
export const FULL_SPEED: LevelRate = { framesPerSecond: 1e9, bytesPerSecond: 1e12 };

/** Seconds of traffic that a rate bucket holds. */
export const RATE_BURST_SECONDS = 15;
