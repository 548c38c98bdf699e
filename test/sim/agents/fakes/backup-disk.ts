/** The `BACKUP_DISK` port on the machine's own files, where the command line writes a backup. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { BackupDisk } from '#agent/features/maintenance/backups/backup-disk.ts';
import type { FakeHost } from './host.ts';

export function fakeBackupDisk(host: Pick<FakeHost, 'call'>): BackupDisk {
  return {
    list: (...parts) =>
      host.call('backupDisk.list', 5, () => {
        const names = existsSync(join(...parts)) ? readdirSync(join(...parts)) : [];
        return names.map((name) => [name, statSync(join(...parts, name)).size]);
      }),
    async *read(...parts) {
      if (existsSync(join(...parts))) yield await host.call('backupDisk.read', 5, () => readFileSync(join(...parts)));
    },
  };
}
