/** Reads many small files of a volume in one request, because a request costs more than such a file does. */
import { posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { AgentClient } from '#agent/api/client.ts';
import { batchesOf } from '#agent/platform/control/concurrency.ts';
import { isFault } from '#core/errors/fault.ts';
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import type { FileEntry } from './schemas.ts';

/** A batch is held in memory, so it has only files up to this size. */
const SMALL_BYTES_MAX = 128 * 1_024;

export const isSmall = ({ bytes }: FileEntry): boolean => bytes <= SMALL_BYTES_MAX;

/** Groups files so that one call of `readBatch` can read each group. */
export function readBatchesOf<File extends { readonly entry: FileEntry }>(files: readonly File[]): File[][] {
  const byFolder = Map.groupBy(files, ({ entry }) => posix.dirname(entry.path));
  return [...byFolder.values()].flatMap((ofFolder) => [...batchesOf(ofFolder, LIMITS.filesReadAtOnceMax)]);
}

/**
 * Returns the contents of the plain files among `paths`, which are all in one folder. Returns none if a file is missing,
 * has changed while it was read, or is no longer small. The caller then reads each by itself, and so learns which it is.
 */
export async function readBatch(
  client: AgentClient,
  volume: string,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Uint8Array>> {
  const { entriesOf } = await import('#core/node/local-archive.ts');
  const folder = posix.dirname(paths[0] ?? '');
  const input = {
    volume,
    folder: folder === '.' ? undefined : folder,
    names: paths.map((path) => posix.basename(path)),
  };
  const contents = new Map<string, Uint8Array>();
  try {
    for await (const entry of entriesOf(client.stream('volumes.read-files', input, { signal }))) {
      const { name, type, size } = entry.header;
      if (size > SMALL_BYTES_MAX) return new Map();
      if (type === 'file') contents.set(posix.join(folder, name), await buffer(entry));
      else entry.resume();
    }
  } catch (error) {
    if (!isFault(error)) throw error;
    return new Map();
  }
  return contents;
}
