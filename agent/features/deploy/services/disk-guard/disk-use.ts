/** The interface that measures what apps keep on the node's disks. */
import { realpath, stat, statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Port } from '#agent/platform/machine/machine.ts';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { DISK_USE_SCRIPT } from '../shell/scripts.ts';
import { shared } from '../data/host-paths.ts';

/** The file system types of NFS, SMB2 and CIFS, from linux/magic.h. */
const NETWORK_TYPES = [0x69_69, 0xfe_53_4d_42, 0xff_53_4d_42];

export interface FreeSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

export interface FolderUse {
  readonly bytes: number;
  /** The size of the deleted files that the service keeps open on the same file system. */
  readonly unlinkedBytes: number;
  /** The bytes that the service's current processes and their exited children have written, to any disk. */
  readonly writtenBytes: number;
  /** The largest file that has changed in the last two minutes. Its path is relative. */
  readonly file: { readonly path: string; readonly bytes: number } | undefined;
}

export interface DiskUse {
  /** Returns the mount point of the path, or of its nearest accessible parent. Null for a network share. */
  diskOf(path: string): Promise<string | null>;
  /** Returns the free and total space at a mount point, without starting a process. */
  spaceOn(disk: string): Promise<FreeSpace>;
  /**
   * Measures a folder by reading every inode in it. If `folder` is null, measures the writable layers of the service's
   * containers.
   */
  measure(service: string, folder: string | null): Promise<FolderUse>;
  /** Kills the service's processes, when stopping them takes too long. */
  kill(service: string): Promise<void>;
}

async function diskOf(path: string): Promise<string | null> {
  let folder = await realpath(path).catch(() => undefined);
  if (folder === undefined) return diskOf(dirname(path));
  if (NETWORK_TYPES.includes((await statfs(folder)).type)) return null;
  const { dev } = await stat(folder);
  while (folder !== '/' && (await stat(dirname(folder))).dev === dev) folder = dirname(folder);
  return folder;
}

const run = (...words: readonly string[]): Promise<string> => runAsRoot({ script: DISK_USE_SCRIPT, words });

export const DISK_USE: Port<DiskUse> = {
  name: "the disk of an app's folder",
  deadlines: { diskOf: MINUTE, spaceOn: MINUTE, measure: 6 * HOUR, kill: MINUTE },
  linux: () => ({
    diskOf: shared(diskOf),
    spaceOn: shared(async (disk) => {
      const { bavail, blocks, bsize } = await statfs(disk);
      return { freeBytes: bavail * bsize, totalBytes: blocks * bsize };
    }),
    measure: async (service, folder) => {
      const [written, unlinked, bytes, fileBytes, path = ''] = (await run('measure', service, folder ?? '')).split(
        '\n',
      );
      const file = path === '' ? undefined : { path, bytes: Number(fileBytes) };
      return { bytes: Number(bytes), unlinkedBytes: Number(unlinked), writtenBytes: Number(written), file };
    },
    kill: async (service) => {
      await run('kill', service);
    },
  }),
};
