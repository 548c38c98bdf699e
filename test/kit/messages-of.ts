/** The messages of a frame as a list, each with a view of its payload: for comparing. */
import { BatchReader } from '#mesh/wire/batch-reader.ts';
import type { Refused } from '#mesh/wire/decoded.ts';
import type { Frame } from '#mesh/wire/header.ts';

/** One of them. */
export interface Entry {
  readonly type: number;
  readonly channel: number;
  readonly payload: Uint8Array;
}

export function messagesOf(
  frame: Pick<Frame, 'type' | 'channel' | 'flags'>,
  plaintext: Uint8Array,
): readonly Entry[] | Refused {
  const batch = new BatchReader();
  const refusal = batch.read(frame, plaintext);
  if (refusal !== undefined) return refusal;
  return Array.from({ length: batch.count }, (_, index) => ({
    type: batch.typeAt(index),
    channel: batch.channelAt(index),
    payload: plaintext.subarray(batch.startAt(index), batch.endAt(index)),
  }));
}
