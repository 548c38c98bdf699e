/** Limits of streams between members. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const STREAM_LIMITS = {
  /** One message; a larger one is refused at the writer. A stream has no total limit. */
  messageBytesMax: 2 * 1024 * 1024,
  /** Byte streams are split into messages of this size, which fill one frame, or into blocks for a bulk channel. */
  chunkBytes: 252 * 1024,
  /** Streams that one member may open on another; more are refused. */
  streamsPerPeerMax: 512,
  /** Streams that a node serves in total; more are refused. */
  streamsMax: 2_048,
  /** The first window: unread bytes at which the sender stops. It grows as the reader consumes data. */
  creditBytesMin: 32 * 1024,
  /** The largest window of unread bytes. */
  creditBytesMax: 8 * 1024 * 1024,
  /** Growth of all credit windows of a node together; beyond it windows keep their size. */
  creditPoolBytes: 24 * 1024 * 1024,
  /** Unsent bytes of one stream at which `write` waits. */
  unsentBytesMax: 64 * 1024,
  /** Lowest limit on unacknowledged bytes to one peer, over all streams. The limit adapts to the link. */
  inFlightBytesMin: 8 * 1024,
  /** Highest limit on unacknowledged bytes to one peer, over all streams. */
  inFlightBytesMax: 2 * 1024 * 1024,
  /** Queueing delay on a link above which streams slow down, so that heartbeats and consensus get through. */
  queueDelayMsMax: 80,
  /** On a long path, that delay is twice the round trip, up to this. */
  longQueueDelayMsMax: 600,
  /** An idle stream is probed this often. */
  keepAliveMs: 20 * SECOND,
  /** After a link failure, sending is retried this often. */
  retryMs: 500,
  /** A stream fails when its peer has been silent this long. */
  silenceMsMax: MINUTE,
  /** Replaces `silenceMsMax` if either end is a remote device. */
  remoteSilenceMsMax: 2 * MINUTE,
  /** Replaces `remoteSilenceMsMax` once the stream has carried `remoteChunkBytes`. */
  remoteTransferSilenceMsMax: 15 * MINUTE,
  /** Byte streams of a remote device are split into messages of this size, because a failed stream loses its last one. */
  remoteChunkBytes: 64 * 1024,
} as const;

export const BULK_LIMITS = {
  /** A node opens a bulk channel when the link has carried this much of a peer's large segments in `startPeriodMs`. */
  startBytes: 4 * 1024 * 1024,
  /** The period over which a peer's large segments are counted. */
  startPeriodMs: 2 * SECOND,
  /** Smaller segments stay on the link. */
  blockBytesMin: 16 * 1024,
  /** On a fast link, segments grow to this size, which holds a stored chunk, so that few calls carry much data. */
  blockBytes: 1028 * 1024,
  /** Segment size on the fastest links; a larger block closes the channel. */
  blockBytesMax: 2048 * 1024,
  /** Replaces the limit on unacknowledged bytes while the channel is open. */
  inFlightBytesMax: 8 * 1024 * 1024,
  /** Unsent or unclaimed bytes at which a channel is closed; twice what a sender may have in flight. */
  bufferedBytesMax: 16 * 1024 * 1024,
  /** How long after its digest a block may arrive; then the link takes over. */
  blockMsMax: 3 * SECOND,
  /** An unused channel is closed after this time. */
  idleMs: 10 * SECOND,
  /** After a channel has failed or was refused, the link carries the data for this long. */
  retryMs: MINUTE,
} as const;
