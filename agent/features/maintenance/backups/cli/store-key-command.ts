import { clientFor } from '#agent/cli/connection.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { readKey, readText, parseKey } from '#agent/features/storage/objects/public/read-key.ts';
import { patient } from '#agent/features/storage/objects/public/transfer.ts';
import { grouped, recoveryLines } from '#agent/features/storage/objects/public/recovery-file.ts';
import { approvedKeyIn, recoveryFileOfMesh } from './key-command.ts';

/**
 * The prefix of a data key's line in the key file. Earlier releases read such a line as a comment, and so does a
 * restore from a backup, which needs only the first key.
 */
const DATA_KEY_LABEL = '# data key:';

export async function key(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const file = invocation.text('import');
  const secret = file === undefined ? await client.call('objects.key', {}, patient(context)) : readKey(file);
  const dataKeys =
    file === undefined ? await client.call('objects.data-keys', {}, patient(context)) : readDataKeys(file);
  if (file !== undefined)
    await client.call('objects.import-key', { secret, ...(dataKeys.length > 0 && { dataKeys }) }, patient(context));
  const own = await recoveryFileOfMesh(client, context);
  const mesh = own.secretsKeys.length === 0 ? undefined : await client.call('backups.recovery-key', {});
  // Earlier releases saved a secrets key in the file before it was approved.
  const recovery = mesh?.key === null ? { ...own, secretsKeys: [] } : own;
  const backupKey = recovery.storeKey === secret ? undefined : grouped(recovery.storeKey);
  const secretsKeys = recovery.secretsKeys.map(grouped);
  context.output.document('store-key', {
    key: grouped(secret),
    dataKeys: dataKeys.map(grouped),
    secretsKeys,
    backupKey,
  });
  if (file !== undefined) {
    context.output.line('imported the key; the other verified nodes fetch it from this one');
    return;
  }
  context.output.line(
    ...recoveryLines({ ...recovery, storeKey: secret }),
    ...dataKeys.map((each) => `${DATA_KEY_LABEL} ${grouped(each)}`),
  );
  if (backupKey !== undefined) context.output.line(`# backup key: ${backupKey}`);
  if (secretsKeys.length === 0)
    context.output.note('This opens no secrets in a backup. For the key that does, run `robonet backup key`.');
  else if (mesh !== undefined && approvedKeyIn(recovery, mesh.key) === undefined)
    context.output.note('None of these secrets keys is the one that the mesh uses now. Run `robonet backup key`.');
}

function readDataKeys(path: string): string[] {
  return Array.from(readText(path).matchAll(/^\s*#\s*data key:(.*)$/gimu), ([, text = '']) => parseKey(text, path));
}
