/** Standard input for several tasks: each gets all of it. */
import { openSync, readSync, unlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';

/** Opens one copy of the input. Destroy it when its task is over. */
export type SharedInput = () => Readable;

const CHUNK_BYTES = 256 * 1024;

/**
 * Shares input among tasks that start together. All copies must be opened in the same turn of the event loop. The
 * slowest reader sets the pace, and nothing is stored.
 */
export function teeInput(source: Readable): SharedInput {
  source.setMaxListeners(0);
  return () => {
    const copy = new PassThrough().on('error', () => undefined);
    source.once('error', (error) => copy.destroy(error));
    return source.pipe(copy);
  };
}

/**
 * Shares input among tasks that start in batches. What has been read is kept in an unlinked temporary file until the
 * program exits.
 */
export function spoolInput(source: AsyncIterable<Uint8Array>): SharedInput {
  const chunks = source[Symbol.asyncIterator]();
  let file: number | undefined;
  let length = 0;
  let reading: Promise<boolean> | undefined;
  const spool = (): number => {
    if (file !== undefined) return file;
    const path = join(tmpdir(), `robonet-input-${crypto.randomUUID()}`);
    file = openSync(path, 'wx+', 0o600);
    unlinkSync(path);
    return file;
  };
  const readMore = async (): Promise<boolean> => {
    const next = await chunks.next();
    if (next.done === true) return false;
    writeFileSync(spool(), next.value);
    length += next.value.length;
    reading = undefined;
    return true;
  };
  const readMoreOnce = (): Promise<boolean> => {
    reading ??= readMore();
    return reading;
  };
  async function* copy(): AsyncGenerator<Uint8Array> {
    for (let offset = 0; offset < length || (await readMoreOnce());) {
      const buffer = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, length - offset));
      const count = readSync(spool(), buffer, 0, buffer.length, offset);
      offset += count;
      yield buffer.subarray(0, count);
    }
  }
  return () => Readable.from(copy());
}
