/**
 * Joins small writes into large messages. Programs write 4 to 10 KiB at a time, and the fixed cost of a message between
 * nodes is about that of sending 100 KiB.
 */
import { systemClock } from '#agent/platform/time/clock.ts';
import { STREAM_LIMITS } from '#mesh/streams/limits.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';

/** Joins chunks that follow each other quickly into full messages. No byte waits longer than `coalesceMs`, and the source is read one chunk ahead. */
export async function* coalesce(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const source = chunks[Symbol.asyncIterator]();
  let held: Uint8Array[] = [];
  let bytes = 0;
  let due = Promise.withResolvers<'due'>();
  let timer: NodeJS.Timeout | undefined;
  const take = (count: number): Uint8Array => {
    const all = Buffer.concat(held);
    held = count < bytes ? [all.subarray(count)] : [];
    bytes -= count;
    clearTimeout(timer);
    timer = undefined;
    return all.subarray(0, count);
  };
  let next: Promise<IteratorResult<Uint8Array>> | undefined;
  try {
    for (;;) {
      if (bytes > 0 && timer === undefined) {
        due = Promise.withResolvers();
        timer = systemClock.after(LIMITS.coalesceMs, () => due.resolve('due'));
      }
      next ??= source.next();
      const result = await (bytes > 0 ? Promise.race([next, due.promise]) : next);
      if (result === 'due') {
        yield take(bytes);
        continue;
      }
      next = undefined;
      if (result.done === true) break;
      held.push(result.value);
      bytes += result.value.length;
      if (bytes >= STREAM_LIMITS.chunkBytes) yield take(bytes - (bytes % STREAM_LIMITS.chunkBytes));
    }
    if (bytes > 0) yield take(bytes);
  } finally {
    clearTimeout(timer);
    // This is not awaited, because a source that waits for input ends only after that read. Its error is ignored,
    // because the reader has left.
    source.return?.().catch(() => undefined);
  }
}
