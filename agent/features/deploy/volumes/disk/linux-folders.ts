import { runAsRoot, streamAsRoot } from '#agent/platform/workloads/root-script.ts';
import { TAR_OPTIONS } from '../public/tar-options.ts';
import { type FolderCalls, STAGING, stagingOf } from './calls.ts';
import { ask, outputOf, pathsOf, run } from './run.ts';
import * as scripts from './shell/scripts.ts';

async function unpack(path: string, input: AsyncIterable<Uint8Array>): Promise<void> {
  await run(scripts.EMPTY_FOLDER, path);
  await runAsRoot({ script: scripts.UNPACK, words: [path, ...TAR_OPTIONS], input, confinedTo: path });
}

export const linuxFolders: FolderCalls = {
  hasVolume: (path) => ask(scripts.HAS_VOLUME, path),
  createVolume: (path, seed) => ask(scripts.CREATE_VOLUME, path, seed, stagingOf(path)),
  setAside: (path, aside, replacement = '') => ask(scripts.SET_ASIDE, path, aside, replacement),
  deleteFolder: (path) => run(scripts.DELETE_FOLDER, path),
  deleteFile: (path, entry) => run(scripts.DELETE_FILE, path, entry),
  unpack,
  unreadableIn: (folder) => pathsOf(scripts.UNREADABLE_IN, folder),
  mend: async (folder, entry, archive) => {
    const staging = `${folder}/${STAGING}`;
    if (archive === null) return ask(scripts.MEND, folder, entry, staging, '');
    const unpacked = `${staging}/unpacked`;
    await unpack(unpacked, archive);
    return ask(scripts.MEND, folder, entry, staging, unpacked);
  },
  hasEntry: (path, entry) => ask(scripts.HAS_ENTRY, path, `./${entry}`),
  pack: (path, entry) =>
    streamAsRoot({ script: scripts.PACK, words: [path, entry === undefined ? '.' : `./${entry}`, ...TAR_OPTIONS] }),
  fingerprint: async (path) => (await outputOf(scripts.FINGERPRINT, path)).trim(),
  size: async (path) => {
    const printed = await outputOf(scripts.SIZE, path);
    return /^\d/.test(printed) ? Number.parseInt(printed, 10) : null;
  },
};
