/** Opens a backup for reading, with this mesh's key or a recovery key. */
import { posix } from 'node:path';
import { clientFor } from '#agent/cli/connection.ts';
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import { isInFuture } from '#agent/features/storage/objects/public/history.ts';
import { readRecoveryFile, type RecoveryFile } from '#agent/features/storage/objects/public/recovery-file.ts';
import { rethrowLocal } from '#agent/features/storage/objects/public/transfer.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { BackupFolder } from './backup-folder.ts';
import type { Generation } from './generations.ts';
import { recoveryFileOfMesh } from './recovery-key.ts';
import { openOnNode, openTarget, type Target } from './target.ts';

export interface OpenBackup {
  readonly folder: BackupFolder;
  readonly keys: RecoveryFile;
  /** The key was given, so the backup may be another mesh's. */
  readonly isForeign: boolean;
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

/** A folder in which this computer has no backup may be on a node. */
async function findTarget(
  typed: string,
  keys: RecoveryFile,
  invocation: Invocation,
  context: VerbContext,
): Promise<Target> {
  const here = openTarget(typed, keys, invocation, context);
  const isHere = await here.then(
    ({ found, isNested }) => found === 'ours' || (isNested && found !== 'other-files'),
    () => false,
  );
  if (isHere || !typed.startsWith('/')) return here;
  const path = posix.resolve(typed);
  const node = await nodeWithDisk(path, invocation);
  if (node === undefined) return here;
  const there = await openOnNode(node, path, keys, clientFor(invocation), context);
  if (there.found === 'empty' && !there.isNested) return here;
  context.output.note(printable(`reading ${path} on ${node}`));
  return there;
}

async function nodeWithDisk(from: string, invocation: Invocation): Promise<string | undefined> {
  const on = invocation.text('on');
  try {
    return (await clientFor(invocation).call('backups.locate', { from, on })).node?.name ?? on;
  } catch (error) {
    // A backup can be listed without an agent.
    if (isFault(error)) return on;
    throw error;
  }
}

export function requireBackup({ found, isNested }: Target, typed: string, keyFile: string | undefined): void {
  if (found === 'other-key' || (found === 'empty' && isNested))
    throw new Fault(
      errors['RN-OBJECT-008'],
      keyFile === undefined
        ? 'the backup is from another mesh'
        : `${keyFile} is not the key of this backup: it has a typing error, or is another mesh's`,
      {
        next:
          keyFile !== undefined
            ? 'Compare it with the printed key of the mesh that made the backup.'
            : 'Add --key-file FILE with the recovery key, or the `store.key`, of the mesh that made it.',
      },
    );
  if (found !== 'ours')
    throw new Fault(errors['RN-OBJECT-008'], `${typed} holds no backup`, {
      next: 'Check the path, and that its disk is mounted. To restore from the disk of a node, add --on NODE.',
    });
}

interface Skipped {
  readonly number: number;
  readonly why: 'damaged' | 'missing' | 'dated in the future' | 'dated after a later generation, so a clock was wrong';
}

export interface Chosen {
  readonly generation: Generation;
  readonly skipped: readonly Skipped[];
}

/** The newest generation that fits, and the others that might have fitted too. */
export async function chooseGeneration(
  folder: BackupFolder,
  wanted: number | undefined,
  asOf = Infinity,
): Promise<Chosen> {
  const numbers = await folder.numbers();
  const vanished = await folder.vanished();
  const skipped = [] as Skipped[];
  for (const number of [...numbers, ...vanished]
    .sort((a, b) => b - a)
    .filter((each) => wanted === undefined || each === wanted)) {
    const { generation } = await folder.readGeneration(number);
    if (generation === undefined) skipped.push({ number, why: vanished.includes(number) ? 'missing' : 'damaged' });
    else if ((generation.time ?? 0) <= asOf)
      return { generation, skipped: skipped.concat(await datedLater(folder, number, asOf)) };
    else if (isInFuture(generation.time ?? 0, systemClock.wall())) skipped.push({ number, why: 'dated in the future' });
    else skipped.length = 0; // those after this one are too late as well
  }
  // A run writes its generation before any content, unless the target refuses deletes.
  if (numbers.length === 0 && (vanished.length > 0 || (await folder.data.versions()).length > 0))
    throw new Fault(
      errors['RN-OBJECT-008'],
      `the generations of ${folder.path} are missing, and its data cannot be restored without them`,
      {
        next: 'Put its folder `generations` back, or use another backup. If the store is intact, run `robonet backup run` again.',
      },
    );
  if (numbers.length === 0)
    throw new Fault(errors['RN-OBJECT-008'], `${folder.path} has no generation: its first run did not finish`, {
      next: 'Run `robonet backup run` again on the mesh that made it.',
    });
  const what =
    wanted === undefined ? (asOf === Infinity ? 'generation' : 'generation from that time') : `generation ${wanted}`;
  throw new Fault(
    errors['RN-OBJECT-008'],
    `${folder.path} has no ${skipped.length === 0 && asOf < Infinity ? '' : 'intact '}${what}`,
    {
      next: `List them with \`robonet backup list ${folder.storage.name}\`.`,
    },
  );
}

/** The last generation before the chosen one whose date has passed and is after the time. Nothing tells which of the two dates is right. */
async function datedLater(folder: BackupFolder, chosen: number, asOf: number): Promise<Skipped[]> {
  const now = systemClock.wall();
  for (const number of asOf >= now ? [] : (await folder.numbers()).filter((each) => each < chosen).toReversed()) {
    const time = (await folder.readGeneration(number)).generation?.time ?? 0;
    if (time > asOf && time <= now) return [{ number, why: 'dated after a later generation, so a clock was wrong' }];
  }
  return [];
}
