/** The `BACKUP_DISK` port on the machine's own files, where the command line writes a backup. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { BackupDisk } from '#agent/features/maintenance/backups/target/backup-disk.ts';
import type { FakeHost } from './host.ts';

export function fakeBackupDisk(host: Pick<FakeHost, 'call'>): BackupDisk {
  return {
    list: (folder, path, depth = 1) =>
      host.call('backupDisk.list', 5, () => {
        const top = join(folder, path);
        const below = (parent: string, levels: number): string[] =>
          readdirSync(parent)
            .map((name) => join(parent, name))
            .flatMap((each) => [each, ...(levels > 1 && statSync(each).isDirectory() ? below(each, levels - 1) : [])]);
        return (existsSync(top) ? below(top, depth) : []).map((each) => [basename(each), statSync(each).size]);
      }),
    async *read(folder, path, { offset, length } = { offset: 0, length: Infinity }) {
      const file = join(folder, path);
      if (existsSync(file))
        yield await host.call('backupDisk.read', 5, () => readFileSync(file).subarray(offset, offset + length));
    },
  };
}
