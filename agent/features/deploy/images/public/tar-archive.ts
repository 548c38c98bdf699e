/** Writes a tar archive of many files. */
import { pipeline } from 'node:stream/promises';
import { type Header, pack } from 'tar-stream';

export interface ArchiveEntry {
  readonly header: Partial<Header> & { readonly name: string };
  /** A stream must have the size that the header states. */
  readonly content?: Buffer | AsyncIterable<Uint8Array>;
}

/** The size of the archive's pieces. Passing on each header and small file alone would take most of the time. */
const PIECE_BYTES = 256 * 1024;

export async function* tarOf(
  entries: AsyncIterable<ArchiveEntry> | Iterable<ArchiveEntry>,
): AsyncGenerator<Uint8Array> {
  const archive = pack();
  const addAll = async (): Promise<void> => {
    for await (const { header, content = Buffer.alloc(0) } of entries) {
      if (Buffer.isBuffer(content))
        await new Promise<void>((resolve, reject) => {
          const done = (error?: Error | null): void => (error ? reject(error) : resolve());
          // The callback gets the same error.
          archive.entry(header, content, done).on('error', () => undefined);
        });
      else await pipeline(content, archive.entry(header));
    }
  };
  let failure: unknown;
  const added = addAll().then(
    () => archive.finalize(),
    (error: Error) => {
      failure = error;
      archive.destroy(error);
    },
  );
  let pieces: Uint8Array[] = [];
  let bytes = 0;
  try {
    for await (const piece of archive as AsyncIterable<Uint8Array>) {
      pieces.push(piece);
      bytes += piece.length;
      if (bytes < PIECE_BYTES) continue;
      yield Buffer.concat(pieces);
      pieces = [];
      bytes = 0;
    }
  } catch (error) {
    // If a file's stream fails, the archive reports only that it was destroyed.
    await added;
    throw failure ?? error;
  }
  yield Buffer.concat(pieces);
}
