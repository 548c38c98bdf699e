/** The interface to the project folders on this node that show a volume. Its implementation acts as root. */
import { existsSync } from 'node:fs';
import { LIVE_FOLDERS_DIRECTORY } from '#agent/platform/host/paths.ts';
import { selfCommand } from '#agent/platform/host/self-command.ts';
import type { Port } from '#agent/platform/machine/machine.ts';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { hasSystemd } from '#agent/platform/workloads/root-unit.ts';
import { DAY, MINUTE } from '#core/time/time.ts';
import { LIVE_FOLDERS_SCRIPT } from './shell/scripts.ts';

export interface FolderRecord {
  /** `ID.VOLUME`, with the id of the volume set. */
  readonly key: string;
  /**
   * `claimed`: the folder is untouched. `adopting`: it is renamed, and the volume may lack its new files. `returning`:
   * a whole copy of the volume is about to replace the mount point. `returned`: it is a plain folder again.
   * `copied` is a single file's state in place of `live`: the file is untouched, and the app uses its volume.
   */
  readonly state: 'claimed' | 'adopting' | 'live' | 'copied' | 'returning' | 'returned';
  readonly path: string;
  /** If `path` is a single file, its name in the volume. Otherwise ''. */
  readonly file: string;
  /** The suffix of a journal that could not be applied and was returned beside a single file, such as `-wal`, or ''. */
  readonly journal: string;
  /** The name, beside `path`, of the folder's earlier contents. Empty if it had none. */
  readonly original: string;
  /** A file that the original and the volume both had with different contents, or ''. */
  readonly conflict: string;
  /** The epoch whose files were returned. */
  readonly epoch: number;
  /** True if the project no longer mounts the folder. */
  readonly isUnwanted: boolean;
}

/** In each method, `volume` is the folder of a volume on its holder. Calls for one key must not overlap. */
export interface FolderMounts {
  isSupported(): boolean;
  list(): Promise<readonly FolderRecord[]>;
  /**
   * Records a folder. Throws unless the file `.robonet-claim` beside it holds `proof`, and belongs to root or to the
   * folder's owner. Files that are newer than the time `since` are later added to the volume. For a single
   * file, `file` is its name in the volume, and the owner of its folder counts.
   */
  claim(key: string, path: string, proof: string, since: number, file?: string): Promise<void>;
  setUnwanted(key: string, isUnwanted: boolean): Promise<void>;
  /** Sets the folder aside, and adds its new files to the volume. */
  adopt(key: string, volume: string): Promise<void>;
  show(key: string, volume: string): Promise<void>;
  /** Records that the app uses a copy of a single file. `volume` is '' unless this node has that copy. */
  noteCopy(key: string, volume: string): Promise<void>;
  /** Makes the folder read-only, or else closes it. */
  protect(key: string): Promise<void>;
  /** Makes opening the folder fail. Throws if a program is writing there, unless `mayInterrupt` is true. */
  close(key: string, mayInterrupt: boolean): Promise<void>;
  watch(key: string): Promise<void>;
  /** Closes the folder, and returns whether a file may have been changed through it since `watch`. */
  endWatch(key: string): Promise<boolean>;
  /** Throws unless the folder's disk has space for a copy of the volume. */
  requireSpace(key: string, volume: string): Promise<void>;
  giveBack(key: string, volume: string, epoch: number): Promise<void>;
  forget(key: string): Promise<void>;
}

const FIELDS = 9;
const MOUNT_MS = 5 * MINUTE;
const COPY_MS = 7 * DAY;

/** Returns the implementation whose records are in the folder `records`. */
function linuxMounts(records: string): FolderMounts {
  const outputOf = (action: string, words: readonly string[], confinedTo?: string): Promise<string> =>
    runAsRoot({ script: LIVE_FOLDERS_SCRIPT, words: [action, records, ...words], ...(confinedTo && { confinedTo }) });
  const run = async (action: string, ...words: readonly string[]): Promise<void> => {
    await outputOf(action, words);
  };
  const install = (): Promise<void> => run('install_unit', LIVE_FOLDERS_SCRIPT.trimEnd(), ...selfCommand());
  let isInstalled = false;
  return {
    isSupported: hasSystemd,
    async list() {
      if (!existsSync(records)) return [];
      // The installed copy of the script may be from another release.
      if (!isInstalled) await install();
      isInstalled = true;
      const words = (await outputOf('list', [])).split('\0');
      return Array.from({ length: Math.floor(words.length / FIELDS) }, (_, index) => {
        const [key = '', state, path = '', original = '', conflict = '', epoch, unwanted, file = '', journal = ''] =
          words.slice(index * FIELDS);
        const known = state as FolderRecord['state'];
        return {
          key,
          state: known,
          path,
          file,
          journal,
          original,
          conflict,
          epoch: Number(epoch),
          isUnwanted: unwanted === 'true',
        };
      });
    },
    async claim(key, path, proof, since, file = '') {
      await install();
      await run('claim', key, path, proof, (since / 1_000).toFixed(3), file);
    },
    setUnwanted: (key, isUnwanted) => run('set_unwanted', key, String(isUnwanted)),
    async adopt(key, volume) {
      await run('set_aside', key);
      await run('adopted', key, (await outputOf('add_new_files', [key, volume], volume)).trimEnd());
    },
    show: (key, volume) => run('show', key, volume),
    noteCopy: (key, volume) => run('note_copy', key, volume),
    protect: (key) => run('protect', key),
    close: (key, mayInterrupt) => run('close', key, String(mayInterrupt)),
    watch: (key) => run('watch', key),
    endWatch: async (key) => (await outputOf('end_watch', [key])) !== '',
    requireSpace: (key, volume) => run('require_space', key, volume),
    giveBack: (key, volume, epoch) => run('give_back', key, volume, String(epoch)),
    forget: (key) => run('forget', key),
  };
}

export const FOLDER_MOUNTS: Port<FolderMounts> = {
  name: 'the disk of a live folder',
  deadlines: {
    list: MOUNT_MS,
    claim: MOUNT_MS,
    setUnwanted: MOUNT_MS,
    adopt: COPY_MS,
    show: MOUNT_MS,
    noteCopy: MOUNT_MS,
    protect: MOUNT_MS,
    close: MOUNT_MS,
    watch: MOUNT_MS,
    endWatch: DAY,
    requireSpace: DAY,
    giveBack: COPY_MS,
    forget: MOUNT_MS,
  },
  linux: () => linuxMounts(LIVE_FOLDERS_DIRECTORY),
};
