/** Finds and checks the credentials for a scheduled remote target on this computer. */
import { clientFor } from '#agent/cli/connection.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { recoveryFileOfMesh } from './key-command.ts';
import type { Address } from '../storage/address.ts';
import { badCredentials, type Credentials } from '../storage/credentials.ts';
import { credentialsOf, openTarget } from '../target/target.ts';
import { accessOf } from './target-options.ts';

export async function checkedCredentials(
  address: Address,
  invocation: Invocation,
  context: VerbContext,
): Promise<Credentials> {
  const client = clientFor(invocation);
  const keys = await recoveryFileOfMesh(client, context);
  const access = accessOf(invocation, context);
  const credentials = await credentialsOf(address, keys, access);
  if (credentials === undefined)
    throw badCredentials(
      `the nodes need a key of their own for ${address.text}`,
      'Make one with `ssh-keygen -t ed25519 -N "" -f backup-key`, allow it on the server, and add --credentials backup-key.',
    );
  // Wrong credentials must not replace working ones. Without rclone here, the first run is the check.
  const target = await openTarget(address.text, keys, access).catch((error: unknown) =>
    isFault(error, ERROR_CODE.rcloneUnavailable) ? undefined : Promise.reject(error),
  );
  await target?.folder.storage.close();
  return credentials;
}
