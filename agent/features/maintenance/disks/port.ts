/** The port to the machine's disks, and to the folders that a move copies. */
import { STATE_DIRECTORY } from '#agent/platform/host/paths.ts';
import type { Port } from '#agent/platform/machine/machine.ts';
import { runAsRoot, runWithOwnMounts } from '#agent/platform/workloads/root-script.ts';
import { hasSystemd } from '#agent/platform/workloads/root-unit.ts';
import { dropInFor } from '#agent/service/writable-path.ts';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import type { Device } from './public/schemas.ts';
import { parseDevices } from './devices.ts';
import { FOLDERS, FORMAT, LIST, MOUNT } from './shell/scripts.ts';

/** The file system label of a disk that was formatted as a data disk. */
export const DATA_LABEL = 'robonet';

export interface FolderCopy {
  readonly kind: 'volumes' | 'images';
  readonly from: string;
  readonly to: string;
}

export interface Disks {
  describe(devices: readonly string[]): Promise<readonly Device[]>;
  /**
   * Erases the disk, and makes one file system on it: btrfs for a data disk if the node supports that, and otherwise
   * ext4. Throws if the disk is in use, or has another ID by now.
   */
  format(device: string, id: string, label?: string): Promise<void>;
  /** Mounts the device at `path` until the next boot. A null device unmounts the path. */
  mount(path: string, device: string | null): Promise<void>;
  /** Whether Podman's images may be moved. False if the owner also uses Podman. */
  mayMoveImages(): Promise<boolean>;
  size(folders: readonly string[]): Promise<number>;
  /**
   * Makes an empty folder for volumes and marks it as this move's, unless it already has that mark. Other contents are
   * set aside.
   */
  claim(folder: string, move: string): Promise<void>;
  /** Removes the mark that `claim` has put on the folder. */
  completeClaim(folder: string): Promise<void>;
  /** Empties the folder only if it has this move's mark. */
  discard(folder: string, move: string): Promise<void>;
  /**
   * Makes one copying pass, which is on disk when the call returns. Leaves out the btrfs pool. Nothing may write during
   * a final pass. Returns `unreadable` if a file on the old disk could not be read, and throws for any other failure.
   */
  copy(folders: FolderCopy, isFinal: boolean, signal: AbortSignal): Promise<'copied' | 'unreadable'>;
  /** Empties the folder. */
  remove(folder: string): Promise<void>;
}

async function run(script: string, ...words: readonly string[]): Promise<void> {
  await runAsRoot({ script, words });
}

async function onFolders(words: readonly string[]): Promise<void> {
  await runWithOwnMounts(FOLDERS, words);
}

export const DISKS: Port<Disks> = {
  name: 'a disk',
  deadlines: {
    describe: MINUTE,
    format: HOUR,
    mount: HOUR,
    mayMoveImages: HOUR,
    size: HOUR,
    claim: HOUR,
    completeClaim: HOUR,
    discard: DAY,
    copy: 14 * DAY,
    remove: DAY,
  },
  linux: ({ stateDirectory }) => ({
    describe: async (words) => (words.length === 0 ? [] : parseDevices(await runAsRoot({ script: LIST, words }))),
    format: (device, id, label = DATA_LABEL) => run(FORMAT, device, id, label, label === DATA_LABEL ? 'btrfs' : 'ext4'),
    mount: (path, device) => {
      const dropIn = dropInFor(path);
      return run(MOUNT, path, device ?? '', dropIn.path, dropIn.text);
    },
    mayMoveImages: async () => {
      const isInstalled = stateDirectory === STATE_DIRECTORY && hasSystemd();
      return isInstalled && (await runWithOwnMounts(FOLDERS, ['is_podman_shared'])) === '';
    },
    size: async (folders) => (folders.length === 0 ? 0 : Number(await runWithOwnMounts(FOLDERS, ['size', ...folders]))),
    claim: (folder, move) => onFolders(['claim', folder, move]),
    completeClaim: (folder) => onFolders(['complete_claim', folder]),
    discard: (folder, move) => onFolders(['discard', folder, move]),
    copy: async ({ kind, from, to }, isFinal, signal) => {
      const output = await runWithOwnMounts(FOLDERS, [`copy_${kind}`, from, to, String(isFinal)], signal);
      return output.includes('unreadable') ? 'unreadable' : 'copied';
    },
    remove: (folder) => onFolders(['remove', folder]),
  }),
};
