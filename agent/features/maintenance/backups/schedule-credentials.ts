/** Gives the nodes the credentials of a scheduled remote target. */
import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import type { RecoveryFile } from '#agent/features/storage/objects/public/recovery-file.ts';
import { seal } from '#agent/features/security/secrets/public/envelope.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { recoveryFileOfMesh } from './recovery-key.ts';
import type { Address } from './storage/address.ts';
import { badCredentials } from './storage/credentials.ts';
import { secretOf } from './keys.ts';
import { credentialsOf, openTarget } from './target.ts';

/** Returns them for the recovery file. A dry run only checks them. */
export async function storeCredentials(
  address: Address,
  invocation: Invocation,
  context: VerbContext,
): Promise<RecoveryFile['targets']> {
  const client = clientFor(invocation);
  const keys = await recoveryFileOfMesh(client, context);
  const credentials = await credentialsOf(address, keys, invocation, context);
  if (credentials === undefined)
    throw badCredentials(
      `the nodes need a key of their own for ${address.text}`,
      'Make one with `ssh-keygen -t ed25519 -N "" -f backup-key`, allow it on the server, and add --credentials backup-key.',
    );
  // Wrong credentials must not replace working ones. Without rclone here, the first run is the check.
  const target = await openTarget(address.text, keys, invocation, context).catch((error: unknown) =>
    isFault(error, 'RN-BACKUP-006') ? undefined : Promise.reject(error),
  );
  await target?.folder.storage.close();
  const name = secretOf(address.text);
  const chosen = invocation.text('on');
  const able = (await client.call('status', {})).nodes.filter(
    ({ self, liveness, access }) => (self || liveness === 'up') && access?.rights.work !== false,
  );
  const nodes = chosen === undefined ? able.map(({ aid }) => aid) : [chosen];
  const readers = await client.call('secrets.readers', { name, nodes });
  if (invocation.flag('dryRun')) return {};
  const text = JSON.stringify(credentials);
  const { request } = await client.call('secrets.set', { name, envelope: seal(name, text, readers) });
  await approved(client, { request, value: null }, context);
  context.output.note(
    printable(`the credentials are in the secret ${name}, for ${readers.map((node) => node.name).join(', ')}`),
  );
  return { [address.text]: text };
}
