/** Gives the standard input of `app exec --all` to each node, although some nodes start later than others. */
import { Readable } from 'node:stream';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';

/** The most input that is kept in memory. */
const MEBIBYTES_MAX = 64;

/** Returns a function that opens a stream of the whole input. It reads on demand, because the input may never end. */
export function replayable(input: AsyncIterable<Uint8Array>): () => Readable {
  const source = input[Symbol.asyncIterator]();
  const reads: Promise<IteratorResult<Uint8Array>>[] = [];
  async function* replay(): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    for (let index = 0; ; index += 1) {
      const pending = reads[index] ?? source.next();
      reads[index] = pending;
      const read = await pending;
      if (read.done === true) return;
      bytes += read.value.length;
      if (bytes > MEBIBYTES_MAX * 1_024 * 1_024)
        throw new Fault(ERROR_CODE.invalidCommandLine, `--all passes at most ${String(MEBIBYTES_MAX)} MiB of input`, {
          effect: 'The command was stopped, and may have read a part of it.',
          next: 'Run it on one node at a time with --on, or copy the file with `robonet app cp --all`.',
        });
      yield read.value;
    }
  }
  return () => Readable.from(replay());
}
