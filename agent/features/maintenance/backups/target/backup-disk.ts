/** Reads a backup on this node's disk for an admin on another computer. The files stay sealed. */
import type { Platform } from '#agent/platform/feature.ts';
import type { Port } from '#agent/platform/machine/machine.ts';
import { runAsRoot, streamAsRoot } from '#agent/platform/workloads/root-script.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import { READ_BACKUP } from '../shell/scripts.ts';
import type { DiskFile } from '../storage/node-storage.ts';

/**
 * Reads a backup folder on this node as root. `path` is relative to `folder`, and a path that does not exist reads as
 * empty.
 */
export interface BackupDisk {
  /** Returns each entry's name and size, down to `depth` levels of subfolders. */
  list(folder: string, path: string, depth?: number): Promise<[string, number][]>;
  read(folder: string, path: string, range?: DiskFile['range']): AsyncIterable<Uint8Array>;
}

export const BACKUP_DISK: Port<BackupDisk> = {
  name: 'the disk of the backup',
  deadlines: { list: 15 * MINUTE, read: 5 * MINUTE },
  linux: () => ({
    list: async (folder, path, depth = 1) => {
      const printed = await runAsRoot({ script: READ_BACKUP, words: ['list', folder, path, String(depth)] });
      const rows = printed.split('\0').slice(0, -1);
      return rows.map((row) => [row.slice(row.indexOf(' ') + 1), Number.parseInt(row, 10)]);
    },
    read: (folder, path, range) => {
      const part = range === undefined ? [] : [`skip=${range.offset}`, `count=${range.length}`];
      return streamAsRoot({ script: READ_BACKUP, words: ['read', folder, path, ...part] });
    },
  }),
};

const FOLDER =
  /^(?:mesh-[0-9a-f]{8}\/)?(?:(?:volumes|mesh|restic\/volumes|restic\/host-paths)\/)?(?:(?:data|overflow|generations|expected|index|damaged)\/(?:[0-9a-f]{2}\/)?)?$/;
const FILE = /^(?:backup\.json|index|restarted|[0-9a-f]{64}|[0-9a-f]{32}(?:\.\d+)?|\d+(?:\.[ab]|\.damaged-\d+)?)$/;

type Request = DiskFile & { readonly path: string };

/**
 * Yields the file `name` or, without a name, the folder's listing as JSON. The files are read as root, so only a
 * backup's own files are served.
 */
export async function* readDisk(
  { machine }: Platform,
  { path, folder, name, range }: Request,
): AsyncGenerator<Uint8Array> {
  if (!path.startsWith('/') || !FOLDER.test(folder) || (name !== undefined && !FILE.test(name)))
    throw new Fault(ERROR_CODE.invalidCommandLine, 'that is not a file of a backup');
  const disk = machine.use(BACKUP_DISK);
  const isBackup = (await disk.list(path, '')).some(([entry]) => /^(?:generations|mesh-\w{8})$/.test(entry));
  if (name === undefined) {
    const entries = isBackup ? await disk.list(path, folder, /(?:data|overflow)\/$/.test(folder) ? 2 : 1) : [];
    yield Buffer.from(JSON.stringify(entries.filter(([entry]) => FILE.test(entry))));
  } else if (isBackup) yield* disk.read(path, folder + name, range);
}
