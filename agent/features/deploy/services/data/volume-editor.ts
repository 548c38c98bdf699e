/**
 * The interface that writes the owner's edits to a volume. Its implementation acts as root, and follows no symbolic
 * link that the app made.
 */
import { Readable } from 'node:stream';
import type { Port } from '#agent/platform/machine/machine.ts';
import { type RootScript, runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { MINUTE } from '#core/time/time.ts';
import { OWNER_FILES_SCRIPT } from '../shell/scripts.ts';

const DEADLINE_MS = 10 * MINUTE;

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
  }),
};
