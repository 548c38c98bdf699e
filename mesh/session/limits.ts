/** Limits of a connection. */
import { DAY, MINUTE, SECOND } from '#core/time/time.ts';
import { LEVEL_PERMISSIONS } from '#mesh/trust/permissions.ts';

export const SESSION_LIMITS = {
  /**
   * The longest time from accepting a connection to the third handshake message; then the connection is rejected with
   * `HS_TIMEOUT`.
   */
  handshakeMsMax: 5 * SECOND,
  /**
   * The longest time for a handshake through a relay, for a dial across the internet, or from a member's public
   * address.
   */
  distantHandshakeMsMax: 15 * SECOND,
  /** How long an invited machine waits for its handshake. A retry would start at the end of a busy voter's accept queue. */
  joiningHandshakeMsMax: 20 * SECOND,
  /** The longest extra time that a handshake may take while this node's own event loop is late. */
  handshakeGraceMsMax: 20 * SECOND,
  /**
   * The largest frame payload before authentication; a larger payload is refused with `FRAME_SIZE` before it is
   * buffered.
   */
  preAuthBytesMax: 2_048,
  /**
   * The most bytes of key events in one EST message during a handshake; a longer key log uses more messages
   * (`RATE_LIMIT`, `HS_TIMEOUT`).
   */
  logPieceBytesMax: 1_800,
  /** The most frames per second from a machine that waits for approval. */
  lobbyFramesPerSecond: 2,
  /**
   * The longest time for a frame header to arrive after its first byte; then the connection closes with `SLOW_PEER`.
   */
  headerMsMax: 5 * SECOND,
  /**
   * The longest time for a payload to arrive after its header, unless it keeps the minimum rate; then the connection
   * closes with `SLOW_PEER`.
   */
  payloadMsMax: 10 * SECOND,
  /** The rate that a payload must keep to take longer than `payloadMsMax`. */
  payloadBytesPerSecondMin: 16_384,
  /**
   * The longest time for a whole frame to arrive on a link that is relayed, crosses the internet or belongs to a remote
   * device. TCP resumes slowly after an outage.
   */
  distantFrameMsMax: 90 * SECOND,
  /**
   * The most unsent bytes to one peer. At half, gossip is dropped; at three quarters, bulk data waits; at the limit,
   * the link closes with `SLOW_CONSUMER`.
   */
  outboundBytesMax: 8 * 1024 * 1024,
  /**
   * The most bytes of partial frames on all connections; beyond this limit connections are closed (`RATE_LIMIT`), the
   * unauthenticated first, then the least trusted.
   */
  inboundBytesMax: 64 * 1024 * 1024,
  /** The most messages from one event-loop turn that share one frame. */
  batchEntriesMax: 256,
  /** The most bytes of the messages that share one frame. */
  batchBytesMax: 65_536,
  /**
   * The number of queued calls at which a frame is sent before the event-loop turn ends, if the peer's frame rate
   * allows.
   */
  earlyEntries: 32,
  /** The longest gap between frames at which a session counts as busy, and prepares its next ciphers in advance. */
  busyGapMsMax: 20,
  /** The length of a slot, the period for which trust is credited. A checkpoint is sent every slot, and in BYE. */
  slotMs: MINUTE,
  /** Frames after which a checkpoint is sent early. */
  checkpointFrames: 1_024,
  /** Bytes after which a checkpoint is sent early. */
  checkpointBytes: 16 * 1024 * 1024,
  /** The number of slots between the challenges, and so between the checkpoints, on a remote device's idle link. */
  remoteChallengeSlots: 15,
  /**
   * The number of checkpoints after which one direction of a link gets a new key: 15 min at one checkpoint per slot.
   */
  rekeyCheckpoints: 15,
  /** The longest age of a session; then it closes with BYE `RENEW` and a new handshake follows. */
  sessionMsMax: DAY,
  /** The most handshakes that are remembered by ephemeral key to detect replays; the oldest is forgotten. */
  handshakesRememberedMax: 2_048,
} as const;

export const GATE_LIMITS = {
  /** The most half-open connections in total; more are closed at once with `RATE_LIMIT`. */
  halfOpenMax: 64,
  /** The most half-open connections per source address; more are closed at once with `RATE_LIMIT`. */
  halfOpenPerSourceMax: 4,
  /** The most half-open connections of one machine with several addresses, identified by its MAC address. */
  halfOpenPerMachineMax: 16,
  /** The factor by which one machine with several addresses may exceed a single source's rate of new connections. */
  connectionsPerMachineFactor: 4,
  /** The sustained rate of new connections from one source address. */
  connectionsPerMinute: 10,
  /** The most new connections from one source address in a burst. */
  connectionBurst: 10,
  /** The most full handshakes per second; half are reserved for addresses where members were last seen. */
  handshakesPerSecond: 20,
  /** Longest retry-after sent to a caller when the handshake budget is used up. */
  retryAfterMsMax: 20 * SECOND,
  /** The most established connections in total. */
  connectionsMax: 256,
  /** The most source addresses whose connections are tracked; idle sources are forgotten first. */
  sourcesMax: 4_096,
  /** The most logged events per second that one source may cause; the rest are only counted. */
  logLinesPerSecond: 10,
  /** The most logged events per second that all sources together may cause. */
  logLinesPerSecondTotal: 50,
} as const;

/** What a peer of one trust level may send per second; more is throttled without a penalty. */
export interface LevelRate {
  readonly framesPerSecond: number;
  readonly bytesPerSecond: number;
}

/**
 * Inbound rates by trust level (docs/internals/protocols/trust.md §4). Token buckets hold `RATE_BURST_SECONDS` of
 * traffic at that rate, so that the heartbeats, checkpoint and gossip of a newcomer's first seconds fit into a few
 * frames per second.
 */
export const LEVEL_RATES: readonly LevelRate[] = LEVEL_PERMISSIONS.map((level) => ({
  framesPerSecond: level.framesPerSecondMax,
  bytesPerSecond: level.bytesPerSecondMax,
}));

/**
 * The rate limit of verified and invited members. It exceeds what any link carries, and is finite so that every release
 * can read it in ACCEPT.
 */
export const FULL_SPEED: LevelRate = { framesPerSecond: 1e9, bytesPerSecond: 1e12 };

/** Seconds of traffic that a rate bucket holds. */
export const RATE_BURST_SECONDS = 15;
