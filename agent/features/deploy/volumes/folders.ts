/** Volumes as tar archives. */
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { type FolderCalls, stagingOf } from './disk/calls.ts';
import { notFound, refused } from './public/errors.ts';

/** Unpacks beside `path`, which stays as it is. Returns the new folder. */
export async function unpackBeside(disk: FolderCalls, path: string, input: AsyncIterable<Uint8Array>): Promise<string> {
  const staging = stagingOf(path);
  try {
    await disk.unpack(staging, input);
  } catch (error) {
    await disk.deleteFolder(staging);
    throw isFault(error)
      ? error
      : refused(
          `the archive cannot be unpacked: ${messageOf(error)}`,
          'Give a folder or a complete, uncompressed tar file, and check the free space.',
        );
  }
  return staging;
}

/** With `entry`, only that file or folder. `path` must then be in a snapshot, which cannot change after the check. */
export async function* packFolder(disk: FolderCalls, path: string, entry?: string): AsyncGenerator<Uint8Array> {
  if (entry !== undefined && !(await disk.hasEntry(path, entry)))
    throw notFound(
      `that snapshot has no file or folder ${JSON.stringify(entry)}`,
      "Give the path from the volume's top, without links, or choose another snapshot.",
    );
  yield* disk.pack(path, entry);
}
