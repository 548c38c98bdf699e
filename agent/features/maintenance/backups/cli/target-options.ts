/** Opens the backup that a command names, with this mesh's key or a recovery key. */
import { posix } from 'node:path';
import { clientFor } from '#agent/cli/connection.ts';
import { readRecoveryFile, type RecoveryFile } from '#agent/features/storage/objects/public/recovery-file.ts';
import { rethrowLocal } from '#agent/features/storage/objects/public/transfer.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { recoveryFileOfMesh } from './key-command.ts';
import { readerOf } from '../public/located.ts';
import { type OpenBackup, requireBackup } from '../target/open-backup.ts';
import { openOnNode, openTarget, type Target, type TargetAccess } from '../target/target.ts';

export function accessOf(invocation: Invocation, { env, signal }: VerbContext): TargetAccess {
  return {
    client: clientFor(invocation),
    env,
    signal,
    isWorker: false,
    credentialsFile: invocation.text('credentials'),
    bytesPerSecond: invocation.number('bandwidth'),
  };
}

export async function keysOf(invocation: Invocation, context: VerbContext): Promise<RecoveryFile> {
  const keyFile = invocation.text('keyFile');
  return keyFile === undefined ? recoveryFileOfMesh(clientFor(invocation), context) : readRecoveryFile(keyFile);
}

export async function withBackup<Result>(
  typed: string,
  invocation: Invocation,
  context: VerbContext,
  work: (backup: OpenBackup) => Promise<Result>,
): Promise<Result> {
  const keyFile = invocation.text('keyFile');
  const keys = await keysOf(invocation, context);
  const target = await findTarget(typed, keys, invocation, context).catch(rethrowLocal);
  const { folder, toKeep } = target;
  try {
    requireBackup(target, typed, keyFile);
    return await work({
      folder,
      keys: { ...keys, targets: { ...keys.targets, ...toKeep } },
      isForeign: keyFile !== undefined,
    });
  } finally {
    await folder.storage.close();
  }
}

/**
 * Opens the target on this computer or, if this computer has no backup in that folder, on the node that has the disk.
 */
async function findTarget(
  typed: string,
  keys: RecoveryFile,
  invocation: Invocation,
  context: VerbContext,
): Promise<Target> {
  const access = accessOf(invocation, context);
  const here = openTarget(typed, keys, access);
  const isHere = await here.then(
    ({ found, isNested }) => found === 'ours' || (isNested && found !== 'other-files'),
    () => false,
  );
  if (isHere || !typed.startsWith('/')) return here;
  const path = posix.resolve(typed);
  const node = await nodeWithDisk(path, invocation);
  if (node === undefined) return here;
  const there = await openOnNode(node, path, keys, access);
  if (there.found === 'empty' && !there.isNested) return here;
  context.output.note(printable(`reading ${path} on ${node}`));
  return there;
}

async function nodeWithDisk(from: string, invocation: Invocation): Promise<string | undefined> {
  const on = invocation.text('on');
  // A backup can be listed without an agent.
  const located = await clientFor(invocation).call('backups.locate', { from, on }).catch(ignoreFault);
  return (located && readerOf(located))?.name ?? on;
}
