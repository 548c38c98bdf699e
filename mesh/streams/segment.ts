/** Wire format of streams. A segment travels as a call, and the call's response is its receipt. */
import type { Shape } from '#core/msgpack/shape.ts';

export const SEGMENT = {
  /** A segment without data, which carries credit or probes an idle stream. */
  CREDIT: 0,
  /** Part of a message that continues in the next segment. */
  PART: 1,
  /** A whole message, or its last part. */
  MESSAGE: 2,
  /** Ends one direction. The server's END ends the stream; its data is an encoded error, or empty for success. */
  END: 3,
  /** The sender has dropped the stream. */
  CANCEL: 4,
} as const;

export interface Segment {
  /** The stream's id, chosen by the client. */
  readonly stream: number;
  readonly kind: number;
  readonly offset: number;
  /**
   * The offset that the sender has received so far in the opposite direction. `limit` is the offset at which that
   * direction's credit ends.
   */
  readonly received: number;
  readonly limit: number;
  readonly data: Uint8Array;
}

/** The offset received so far, or why the stream does not exist. */
export type Receipt = number | 'unknown' | 'busy';

/**
 * The offsets that each message consumes beyond its length, so that credit also bounds the number of small messages.
 */
export const MESSAGE_OVERHEAD = 256;

export function endOf({ kind, offset, data }: Pick<Segment, 'kind' | 'offset' | 'data'>): number {
  return offset + data.length + (kind === SEGMENT.MESSAGE || kind === SEGMENT.END ? MESSAGE_OVERHEAD : 0);
}

export const SEGMENT_CODEC: Shape<Segment> = {
  write(writer, { stream, kind, offset, received, limit, data }) {
    for (const field of [stream, kind, offset, received, limit]) writer.int(field);
    writer.raw(data);
  },
  read(reader) {
    const stream = reader.uint();
    const kind = reader.uint(SEGMENT.CANCEL);
    const offset = reader.uint();
    const received = reader.uint();
    const limit = reader.uint();
    if (
      stream === undefined ||
      kind === undefined ||
      offset === undefined ||
      received === undefined ||
      limit === undefined
    )
      return undefined;
    return { stream, kind, offset, received, limit, data: reader.rest() };
  },
};

export const RECEIPT_CODEC: Shape<Receipt> = {
  write: (writer, receipt) => writer.int(receipt === 'unknown' ? 0 : receipt === 'busy' ? 1 : receipt + 2),
  read(reader) {
    const value = reader.uint();
    if (value === undefined) return undefined;
    return value === 0 ? 'unknown' : value === 1 ? 'busy' : value - 2;
  },
};
