/** Volumes as tar archives. */
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { FolderCalls } from '../disk/calls.ts';
import { notFound, refused } from '../public/errors.ts';

/** Replaces the contents of `path`, and deletes it if that fails. */
export async function unpackInto(disk: FolderCalls, path: string, input: AsyncIterable<Uint8Array>): Promise<void> {
  try {
    await disk.unpack(path, input);
  } catch (error) {
    await disk.deleteFolder(path);
    throw isFault(error)
      ? error
      : refused(
          `the archive cannot be unpacked: ${messageOf(error)}`,
          'Give a folder or a complete, uncompressed tar file, and check the free space.',
        );
  }
}

/**
 * Streams a folder as a tar archive, or with `entry` only that file or folder. With `entry`, `path` must be in a
 * snapshot, which cannot change after the check for links.
 */
export async function* packFolder(disk: FolderCalls, path: string, entry?: string): AsyncGenerator<Uint8Array> {
  if (entry !== undefined && !(await disk.hasEntry(path, entry)))
    throw notFound(
      `that snapshot has no file or folder ${JSON.stringify(entry)}`,
      "Give the path from the volume's top, without links, or choose another snapshot.",
    );
  yield* disk.pack(path, entry);
}
