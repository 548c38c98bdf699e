/** Limits of streams between members. */
import { MINUTE, SECOND } from '#core/time/time.ts';

export const STREAM_LIMITS = {
  /** The largest message on a stream; a larger message is refused at the writer. A stream has no total limit. */
  messageBytesMax: 2 * 1024 * 1024,
  /**
   * The size of the messages into which byte streams are split, which fills one frame. On a bulk channel they are split
   * into blocks instead.
   */
  chunkBytes: 252 * 1024,
  /** The most streams that one member may open on another; more are refused. */
  streamsPerPeerMax: 1_024,
  /** The most streams that a node serves in total; more are refused. */
  streamsMax: 2_048,
  /**
   * The initial credit window: the number of unread bytes at which a stream's sender stops. The window grows as the
   * reader consumes data.
   */
  creditBytesMin: 32 * 1024,
  /** The largest credit window: the most unread bytes of one stream. */
  creditBytesMax: 8 * 1024 * 1024,
  /** The total by which all credit windows of a node may grow; beyond this limit windows keep their size. */
  creditPoolBytes: 24 * 1024 * 1024,
  /** Unsent bytes of one stream at which `write` waits. */
  unsentBytesMax: 64 * 1024,
  /** Lowest limit on unacknowledged bytes to one peer, over all streams. The limit adapts to the link. */
  inFlightBytesMin: 8 * 1024,
  /** Highest limit on unacknowledged bytes to one peer, over all streams. */
  inFlightBytesMax: 2 * 1024 * 1024,
  /** Queueing delay on a link above which streams slow down, so that heartbeats and consensus get through. */
  queueDelayMsMax: 80,
  /** The highest queueing delay that streams allow on a long path, where the allowed delay is twice the round trip. */
  longQueueDelayMsMax: 600,
  /** The interval at which an idle stream is probed. */
  keepAliveMs: 20 * SECOND,
  /** The interval at which sending on a stream is retried after a link failure. */
  retryMs: 500,
  /** The time without a message from its peer after which a stream fails. */
  silenceMsMax: MINUTE,
  /** The time without a message from its peer after which a stream fails, if either end is a remote device. */
  remoteSilenceMsMax: 2 * MINUTE,
  /**
   * The time without a message from its peer after which a remote device's stream fails, once the stream has carried
   * `remoteChunkBytes`.
   */
  remoteTransferSilenceMsMax: 15 * MINUTE,
  /**
   * The size of the messages into which a remote device's byte streams are split. It is small, because a failed stream
   * loses its last message.
   */
  remoteChunkBytes: 64 * 1024,
} as const;

export const BULK_LIMITS = {
  /** The bytes of large segments from one peer within `startPeriodMs` after which a node opens a bulk channel. */
  startBytes: 4 * 1024 * 1024,
  /** The period over which a peer's large segments are counted. */
  startPeriodMs: 2 * SECOND,
  /** The smallest segment that is sent on a bulk channel; smaller segments stay on the link. */
  blockBytesMin: 16 * 1024,
  /** The size to which segments grow on a fast link. It holds one stored chunk, so that few calls carry much data. */
  blockBytes: 1028 * 1024,
  /** Segment size on the fastest links; a larger block closes the channel. */
  blockBytesMax: 2048 * 1024,
  /** The highest limit on unacknowledged bytes to one peer while a bulk channel is open. */
  inFlightBytesMax: 8 * 1024 * 1024,
  /** Unsent or unclaimed bytes at which a channel is closed; twice what a sender may have in flight. */
  bufferedBytesMax: 16 * 1024 * 1024,
  /**
   * The longest time after its digest in which a block may arrive on a bulk channel; then the data is sent on the link
   * instead.
   */
  blockMsMax: 3 * SECOND,
  /** The time after which an unused bulk channel is closed. */
  idleMs: 10 * SECOND,
  /** The time for which the link carries the data after a bulk channel has failed or was refused. */
  retryMs: MINUTE,
} as const;
