/** Opens a backup for reading, with this mesh's key or a recovery key. */
import { clientFor } from '#agent/cli/connection.ts';
import { errors } from '#agent/features/objects/engine/errors.ts';
import { StoreKey } from '#agent/features/objects/engine/store-key.ts';
import { readKey } from '#agent/features/objects/key-command.ts';
import { patient, rethrowLocal } from '#agent/features/objects/transfer.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { BackupFolder } from './backup-folder.ts';

export async function openBackup(path: string, invocation: Invocation, context: VerbContext): Promise<BackupFolder> {
  const keyFile = invocation.text('keyFile');
  const secret = keyFile === undefined ? await clientFor(invocation).call('objects.key', {}, patient(context)) : readKey(keyFile);
  const folder = new BackupFolder(path, new StoreKey(Buffer.from(secret, 'hex')));
  const found = await folder.identify().catch(rethrowLocal);
  if (found === 'other-key')
    throw new Fault(errors['RN-OBJECT-008'], keyFile === undefined ? 'the backup is from another mesh' : `${keyFile} is not the key of this backup`, {
      next: 'Add --key-file FILE with what `robonet store key` printed on the mesh that made it.',
    });
  if (found !== 'ours') throw new Fault(errors['RN-OBJECT-008'], `${path} holds no backup`, { next: 'Check the path, and that its disk is mounted.' });
  return folder;
}
