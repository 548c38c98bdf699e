/** Reads a backup on this node's disk for an admin on another computer. The files stay sealed. */
import type { Principal } from '#agent/platform/contract/principal.ts';
import { USE_ADMIN_KEY } from '#agent/platform/definitions/protected-services.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Port } from '#agent/platform/machine/machine.ts';
import { runAsRoot, streamAsRoot } from '#agent/platform/workloads/root-script.ts';
import { Fault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import { READ_BACKUP } from './shell/scripts.ts';

/** `path` is relative to `folder`. One that does not exist is empty. */
export interface BackupDisk {
  /** Each entry's name and size. */
  list(folder: string, path: string): Promise<[string, number][]>;
  read(folder: string, path: string): AsyncIterable<Uint8Array>;
}

export const BACKUP_DISK: Port<BackupDisk> = {
  name: 'the disk of the backup',
  deadlines: { list: 15 * MINUTE, read: 5 * MINUTE },
  linux: () => ({
    list: async (folder, path) => {
      const printed = await runAsRoot({ script: READ_BACKUP, words: ['list', folder, path] });
      const rows = printed.split('\0').slice(0, -1);
      return rows.map((row) => [row.slice(row.indexOf(' ') + 1), Number.parseInt(row, 10)]);
    },
    read: (folder, path) => streamAsRoot({ script: READ_BACKUP, words: ['read', folder, path] }),
  }),
};

const FOLDER = /^(?:mesh-[0-9a-f]{8}\/)?(?:(?:volumes|mesh)\/)?(?:(?:data|generations|expected)\/)?$/;
const FILE = /^(?:backup\.json|index|restarted|[0-9a-f]{32}(?:\.\d+)?|\d+(?:\.[ab]|\.damaged-\d+)?)$/;

/** Yields the file `name`, or without a name the folder's files as JSON. Root reads them, so only a backup's are offered. */
export async function* readBackup(
  { authority, machine }: Platform,
  { path, folder, name }: { readonly path: string; readonly folder: string; readonly name?: string | undefined },
  by: Principal,
): AsyncGenerator<Uint8Array> {
  if (!authority.actsAsAdmin(by))
    throw new Fault('RN-MESH-131', "only an admin may read a backup on a node's disk", { next: USE_ADMIN_KEY });
  if (!path.startsWith('/') || !FOLDER.test(folder) || (name !== undefined && !FILE.test(name)))
    throw new Fault('RN-CLI-001', 'that is not a file of a backup');
  const disk = machine.use(BACKUP_DISK);
  const isBackup = (await disk.list(path, '')).some(([entry]) => /^(?:generations|mesh-\w{8})$/.test(entry));
  if (name === undefined) {
    const entries = isBackup ? await disk.list(path, folder) : [];
    yield Buffer.from(JSON.stringify(entries.filter(([entry]) => FILE.test(entry))));
  } else if (isBackup) yield* disk.read(path, folder + name);
}
