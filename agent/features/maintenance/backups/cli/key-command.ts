/** The recovery key's file on this computer, and `backup key`. */
import { randomBytes } from 'node:crypto';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import {
  grouped,
  ownRecoveryFile,
  readPendingFile,
  readRecoveryFile,
  type RecoveryFile,
  removePendingFile,
  savePendingFile,
  saveRecoveryFile,
} from '#agent/features/storage/objects/public/recovery-file.ts';
import { publicKeyOf } from '#agent/lib/secrets/envelope.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { keyOfBackups } from '../format/recovery-key.ts';
import { PLAIN_RESTIC, ROTATION_EFFECT } from '../public/key-texts.ts';
import { privateKeyOf } from '../public/private-key.ts';
import { errors } from '../storage/errors.ts';

const ADVICE = 'Print it or copy it to a safe place, and keep it on no node. Nothing else opens the backup.';

/** Returns the secrets key in the file whose public half is `key`, which is the one that the mesh has approved. */
export const approvedKeyIn = ({ secretsKeys }: RecoveryFile, key: string | null | undefined): string | undefined =>
  secretsKeys.find((each) => publicKeyOf(privateKeyOf(each)) === key);

/** Returns this computer's recovery file. A key that was approved after its command had ended is added to it first. */
export async function recoveryFileOfMesh(client: AgentClient, context: VerbContext): Promise<RecoveryFile> {
  const storeKey = await keyOfBackups(client, context);
  const pending = readPendingFile(storeKey, context.env);
  const approvedKey = pending && approvedKeyIn(pending, (await client.call('backups.recovery-key', {})).key);
  if (pending !== undefined && approvedKey !== undefined) adoptPending(pending, approvedKey, context.env);
  return ownRecoveryFile(storeKey, context.env);
}

/**
 * Prepares the recovery key before a backup: creates it if the mesh has none, and adds the target's credentials to its
 * file.
 */
export async function handOverKey(
  client: AgentClient,
  context: VerbContext,
  targets: RecoveryFile['targets'],
): Promise<void> {
  const own = await recoveryFileOfMesh(client, context);
  const file = { ...own, targets: { ...own.targets, ...targets } };
  const state = await client.call('backups.recovery-key', {});
  // A restored mesh waits for the owner's key, which a repeated restore brings.
  const isRestored = (state.lineage?.length ?? 1) > 1;
  if (state.key === null && state.canSetAtOnce && !isRestored) {
    const path = await replaceKey(client, context, file);
    context.output.note(printable(`Your recovery key is in ${path}. ${ADVICE}`));
  } else if (Object.entries(targets).some(([address, credentials]) => own.targets[address] !== credentials)) {
    // Without the approved secrets key, no file is written, because it would be mistaken for a complete recovery key.
    const text =
      approvedKeyIn(own, state.key) === undefined
        ? "This computer does not have the recovery key. Keep the target's credentials with it; a restore needs both."
        : `The credentials were added to your recovery key in ${saveRecoveryFile(file, context.env, PLAIN_RESTIC)}. Replace your copy of it.`;
    context.output.note(printable(text));
  }
}

/**
 * Saves the recovery key of a restore on this computer if it is now the mesh's key, so that later commands need no
 * --key-file.
 */
export async function keepInherited(client: AgentClient, given: RecoveryFile, context: VerbContext): Promise<void> {
  try {
    const own = await recoveryFileOfMesh(client, context);
    const { key } = await client.call('backups.recovery-key', {});
    if (own.storeKey !== given.storeKey || approvedKeyIn(given, key) === undefined) return;
    const copy =
      own.secretsKeys.length === 0
        ? ` A copy is in ${saveRecoveryFile(given, context.env, PLAIN_RESTIC)}; keep it on no node.`
        : '';
    context.output.note(printable(`Your recovery key stays the same.${copy}`));
  } catch (error) {
    // A user may restore files, but not read the key.
    if (!isFault(error)) throw error;
  }
}

/** Runs `backup key`, which creates, checks or replaces the recovery key. */
export async function recoveryKey(invocation: Invocation, context: VerbContext): Promise<number> {
  const client = clientFor(invocation);
  const own = await recoveryFileOfMesh(client, context);
  const { key } = await client.call('backups.recovery-key', {});
  const name = invocation.text('keyFile');
  const file = name === undefined ? own : readRecoveryFile(name);
  const rotates = invocation.flag('rotate');
  const isNew = rotates || invocation.flag('new') || (key === null && name === undefined);
  const fits = file.storeKey === own.storeKey && approvedKeyIn(file, key) !== undefined;
  if (name !== undefined && !fits) throw misfitOf(name, file, own.storeKey);
  if (!isNew && !fits)
    throw new Fault(errors.wrongRecoveryKey, "this computer does not have the mesh's recovery key", {
      next: 'Check your copy with --key-file FILE. If it is lost, make another with --new, and back up again.',
    });
  if (rotates) context.output.note(ROTATION_EFFECT);
  const run = async (): Promise<undefined> => {
    // Save the old key, because the mesh forgets it.
    if (rotates)
      context.output.note(
        printable(`What this computer has of the old key is in ${saveRecoveryFile(own, context.env, PLAIN_RESTIC)}.`),
      );
    const path = isNew
      ? await replaceKey(client, context, own, rotates ? randomBytes(32).toString('hex') : undefined)
      : (name ?? saveRecoveryFile(own, context.env, PLAIN_RESTIC));
    context.output.document('store-recovery-key', { path, isNew });
    context.output.line(printable(`${path} is the mesh's recovery key. ${ADVICE}`));
    if (isNew)
      context.output.note(
        `It opens ${rotates ? '' : 'the secrets of '}the generations that are made from now on, so run each backup again.`,
      );
  };
  const steps = isNew ? ['create a recovery key'] : [];
  return runLocalChange({ method: 'backups.record', plan: { steps }, run }, invocation, context);
}

function misfitOf(name: string, file: RecoveryFile, storeKey: string): Fault {
  const fault = (text: string, effect = errors.wrongRecoveryKey.effect): Fault =>
    new Fault(errors.wrongRecoveryKey, text, {
      effect,
      next: 'Compare it with the original, which `robonet backup key` shows on the computer that made it.',
    });
  const expected = grouped(storeKey).split('-');
  const wrong = grouped(file.storeKey)
    .split('-')
    .flatMap((group, index) => (group === expected[index] ? [] : [index + 1]));
  const opensNothing = 'This copy opens nothing in the backups.';
  if (wrong.length === expected.length) return fault(`${name} is the recovery key of another mesh`, opensNothing);
  if (wrong.length > 0)
    return fault(`${name} has a typing error in group ${wrong.join(', ')} of its first key`, opensNothing);
  if (file.secretsKeys.length === 0) return fault(`${name} lacks the line "secrets key"`);
  return fault(`the secrets key in ${name} has a typing error, was never approved, or was replaced with --new`);
}

/**
 * Creates a new secrets key, and returns the path of the recovery key's file. The private key is saved as pending before
 * anything can be sealed to it, and enters that file only once it is approved.
 */
async function replaceKey(
  client: AgentClient,
  context: VerbContext,
  file: RecoveryFile,
  backupKey?: string,
): Promise<string> {
  const { env, output } = context;
  const digits = randomBytes(32).toString('hex');
  const storeKey = backupKey ?? file.storeKey;
  const waiting = readPendingFile(storeKey, env)?.secretsKeys ?? [];
  const pending = { ...file, storeKey, secretsKeys: [...waiting, digits] };
  savePendingFile(pending, env);
  try {
    const { request } = await client.call('backups.set-recovery-key', {
      key: publicKeyOf(privateKeyOf(digits)),
      ...(backupKey !== undefined && { backupKey }),
    });
    await approved(client, { request, value: null }, context);
  } catch (error) {
    output.note(
      'The new key is not the recovery key. If its request is still approved, run `robonet backup key` here.',
    );
    throw error;
  }
  return adoptPending(pending, digits, env);
}

/** Moves an approved secrets key from the pending file to the recovery key's file, and returns that file's path. */
function adoptPending(pending: RecoveryFile, approvedKey: string, env: VerbContext['env']): string {
  const own = ownRecoveryFile(pending.storeKey, env);
  const secretsKeys = [...new Set([...own.secretsKeys, approvedKey])];
  const targets = { ...pending.targets, ...own.targets };
  const path = saveRecoveryFile({ ...own, secretsKeys, targets }, env, PLAIN_RESTIC);
  // The requests for the other keys may still be open.
  const others = pending.secretsKeys.filter((each) => each !== approvedKey);
  if (others.length === 0) removePendingFile(pending.storeKey, env);
  else savePendingFile({ ...pending, secretsKeys: others }, env);
  return path;
}
