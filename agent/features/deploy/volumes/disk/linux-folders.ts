import { runAsRoot, streamAsRoot } from '#agent/platform/workloads/root-script.ts';
import { SECOND } from '#core/time/time.ts';
import type { FileEntry } from '../public/schemas.ts';
import { TAR_OPTIONS } from '../public/tar-options.ts';
import { type FolderCalls, STAGING, stagingOf } from './calls.ts';
import { ask, outputOf, pathsOf, run } from './run.ts';
import * as scripts from './shell/scripts.ts';

async function unpack(path: string, input: AsyncIterable<Uint8Array>): Promise<void> {
  await run(scripts.EMPTY_FOLDER, path);
  await runAsRoot({ script: scripts.UNPACK, words: [path, ...TAR_OPTIONS], input, confinedTo: path });
}

const TYPES: Readonly<Record<string, FileEntry['type']>> = { f: 'file', d: 'folder', l: 'link' };

async function* listFiles(path: string, entry: string | undefined, depth: number): AsyncGenerator<FileEntry> {
  const decoder = new TextDecoder();
  let unfinished = '';
  for await (const piece of streamAsRoot({ script: scripts.LIST_FILES, words: [path, entry ?? '', String(depth)] })) {
    const records = (unfinished + decoder.decode(piece, { stream: true })).split('\0');
    unfinished = records.pop() ?? '';
    for (const record of records) {
      const [type = '', bytes, mode = '', seconds, ...words] = record.split(' ');
      yield {
        path: [entry, words.join(' ')].filter(Boolean).join('/'),
        type: TYPES[type] ?? 'other',
        bytes: Number(bytes),
        mode: Number.parseInt(mode, 8),
        modifiedAt: Math.floor(Number(seconds) * SECOND),
      };
    }
  }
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
  listFiles,
  readFile: (path, entry, after) =>
    streamAsRoot({ script: scripts.READ_FILE, words: [path, entry, String(after?.bytes ?? ''), after?.sha256 ?? ''] }),
  readFiles: (path, folder, names) =>
    streamAsRoot({ script: scripts.READ_FILES, words: [path, folder ?? '', ...names] }),
  deleteCopied: (path, entry, sha256) => run(scripts.DELETE_COPIED, path, entry, sha256),
  stageFile: async (path, id, bytes, input) => {
    await runAsRoot({ script: scripts.STAGE_FILE, words: [path, id, String(bytes)], input });
  },
  placeFile: (path, id, entry, expected) => run(scripts.PLACE_FILE, path, id, entry, expected),
  discardFile: (path, id) => run(scripts.DISCARD_FILE, path, id),
  fingerprint: async (path) => (await outputOf(scripts.FINGERPRINT, path)).trim(),
  size: async (path) => {
    const printed = await outputOf(scripts.SIZE, path);
    return /^\d/.test(printed) ? Number.parseInt(printed, 10) : null;
  },
};
