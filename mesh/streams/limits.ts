/** Limits of streams between members. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const STREAM_LIMITS = {
  /** One message; a larger one is refused at the writer. A stream has no total limit. */
  messageBytesMax: 2 * 1024 * 1024,
  /** Byte streams are split into messages of this size, which fill one frame. */
  chunkBytes: 252 * 1024,
  /** Streams that one member may open on another, and that a node serves in total; more are refused. */
  streamsPerPeerMax: 512,
  streamsMax: 2_048,
  /** Unread bytes at which the sender stops. The window grows from the first value to the second as the reader consumes data. */
  creditBytesMin: 32 * 1024,
  creditBytesMax: 2 * 1024 * 1024,
  /** Growth of all credit windows of a node together; beyond it windows keep their size. */
  creditPoolBytes: 24 * 1024 * 1024,
  /** Unsent bytes of one stream at which `write` waits. */
  unsentBytesMax: 64 * 1024,
  /** Unacknowledged bytes to one peer, over all streams; adapted to the link between these values. */
  inFlightBytesMin: 8 * 1024,
  inFlightBytesMax: 2 * 1024 * 1024,
  /** Queueing delay on a link above which streams slow down, so that heartbeats and consensus get through. */
  queueDelayMsMax: 80,
  /** An idle stream is probed this often. */
  keepAliveMs: 20 * SECOND,
  /** After a link failure, sending is retried this often. */
  retryMs: 500,
  /** A stream fails when its peer has been silent this long. */
  silenceMsMax: MINUTE,
} as const;
