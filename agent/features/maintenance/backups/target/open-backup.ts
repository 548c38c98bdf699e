/** Checks that a target holds a backup. */
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import type { RecoveryFile } from '#agent/features/storage/objects/public/recovery-file.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import type { BackupFolder } from '../format/backup-folder.ts';
import type { Target } from './target.ts';

export interface OpenBackup {
  readonly folder: BackupFolder;
  readonly keys: RecoveryFile;
  /** True if the key was given, so that the backup may be another mesh's. */
  readonly isForeign: boolean;
}

export function requireBackup({ found, isNested }: Target, typed: string, keyFile: string | undefined): void {
  if (found === 'other-key' || (found === 'empty' && isNested))
    throw new Fault(
      errors.fileStoreBackupUnusable,
      keyFile === undefined
        ? 'the backup is from another mesh'
        : `${keyFile} is not the key of this backup: it has a typing error, or is another mesh's`,
      {
        next:
          keyFile !== undefined
            ? 'Compare it with the printed key of the mesh that made the backup.'
            : advise`Give the recovery key, or the \`store.key\`, of the mesh that made it. ${inTerminal('In a terminal, use --key-file FILE. After `backup key --rotate`, that is the old key.')}`,
      },
    );
  if (found !== 'ours')
    throw new Fault(errors.fileStoreBackupUnusable, `${typed} holds no backup`, {
      next: advise`Check the path, and that its disk is mounted. ${inTerminal('To restore from the disk of a node, add --on NODE.')}`,
    });
}
