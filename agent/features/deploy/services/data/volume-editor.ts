/**
 * The interface that writes the owner's edits to a volume. Its implementation acts as root, and follows no symbolic
 * link that the app made.
 */
import { Readable } from 'node:stream';
import type { Port } from '#agent/platform/machine/machine.ts';
import { type RootScript, runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { DAY, MINUTE } from '#core/time/time.ts';
import { OWNER_FILES_SCRIPT } from '../shell/scripts.ts';

const DEADLINE_MS = 10 * MINUTE;
/** The deadline of a call that copies an app's data, which may be a large database on a slow card. */
const COPY_MS = DAY;

/** A node's writable copy of a mounted file. */
interface FileCopy {
  readonly path: string;
  /** The bundle from which the copy was made, as shell/mounts.sh names it. */
  readonly origin: string;
}

interface EditedFile {
  readonly path: string;
  readonly mode: number;
  readonly content: Buffer;
}

/** Reads and writes files in a volume. In each method, `volume` is the folder of an attached volume. */
export interface VolumeEditor {
  /**
   * Returns the manifest's text, or '' if there is none. The manifest is in the volume's snapshots, but the app does
   * not see it.
   */
  readManifest(volume: string): Promise<string>;
  writeManifest(volume: string, text: string): Promise<void>;
  isEmpty(volume: string): Promise<boolean>;
  /** For each path: its SHA-256, `missing`, or `other` if it is no plain file. */
  hashes(volume: string, paths: readonly string[]): Promise<readonly string[]>;
  /** The first 64 KiB of a plain file. */
  preview(volume: string, path: string): Promise<string>;
  write(volume: string, files: readonly EditedFile[]): Promise<void>;
  delete(volume: string, paths: readonly string[]): Promise<void>;
  /** Moves a folder's contents into the volume, if it has any. The volume must be empty, unless `mayReplace` is true. */
  takeFolder(volume: string, folder: string, mayReplace: boolean): Promise<void>;
  /** Copies the volume to a folder, unless that folder has contents. */
  returnFolder(volume: string, folder: string): Promise<void>;
  hasCopy(copy: FileCopy): Promise<boolean>;
  /** Writes a copy to `path` in the volume. If the copy's SHA-256 is `unchanged`, an existing file stays. */
  takeCopy(volume: string, path: string, copy: FileCopy, unchanged: string | undefined): Promise<void>;
  /** Makes a copy from `path` in the volume, unless that copy exists. */
  returnCopy(volume: string, path: string, copy: FileCopy): Promise<void>;
}

const run = (words: readonly string[], options?: Partial<RootScript>): Promise<string> =>
  runAsRoot({ script: OWNER_FILES_SCRIPT, words, ...options });

export const VOLUME_EDITOR: Port<VolumeEditor> = {
  name: "the volume's disk",
  deadlines: {
    readManifest: DEADLINE_MS,
    writeManifest: DEADLINE_MS,
    isEmpty: DEADLINE_MS,
    hashes: DEADLINE_MS,
    preview: DEADLINE_MS,
    write: DEADLINE_MS,
    delete: DEADLINE_MS,
    takeFolder: COPY_MS,
    returnFolder: COPY_MS,
    hasCopy: DEADLINE_MS,
    takeCopy: COPY_MS,
    returnCopy: COPY_MS,
  },
  linux: () => ({
    readManifest: (volume) => run(['read_manifest', volume]),
    writeManifest: async (volume, text) => {
      const bytes = Buffer.from(text);
      await run(['write_manifest', volume, String(bytes.length)], { input: Readable.from([bytes]) });
    },
    isEmpty: async (volume) => (await run(['first_entry', volume])) === '',
    hashes: async (volume, paths) => (await run(['hash_files', volume, ...paths])).split('\n').slice(0, -1),
    preview: (volume, path) => run(['preview', volume, path]),
    write: async (volume, files) => {
      const words = files.flatMap(({ path, mode, content }) => [path, mode.toString(8), String(content.length)]);
      const input = Readable.from(files.map(({ content }) => content));
      await run(['write_files', volume, ...words], { input, confinedTo: volume });
    },
    delete: async (volume, paths) => {
      await run(['delete_files', volume, ...paths], { confinedTo: volume });
    },
    takeFolder: async (volume, folder, mayReplace) => {
      await run(['take_folder', volume, folder, String(mayReplace)]);
    },
    returnFolder: async (volume, folder) => {
      await run(['return_folder', volume, folder]);
    },
    hasCopy: async ({ path, origin }) => (await run(['find_copy', '/', path, origin])) !== '',
    takeCopy: async (volume, path, copy, unchanged = '') => {
      await run(['take_copy', volume, path, copy.path, unchanged], { confinedTo: volume });
    },
    returnCopy: async (volume, path, copy) => {
      await run(['return_copy', volume, path, copy.path, copy.origin]);
    },
  }),
};
