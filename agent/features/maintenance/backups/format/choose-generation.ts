import { errors } from '#agent/features/storage/objects/public/errors.ts';
import { isInFuture } from '#agent/features/storage/objects/public/history.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import type { BackupFolder } from './backup-folder.ts';
import type { Generation } from '../model/generations.ts';

interface Skipped {
  readonly number: number;
  readonly why: 'damaged' | 'missing' | 'dated in the future' | 'dated after a later generation, so a clock was wrong';
}

export interface Chosen {
  readonly generation: Generation;
  readonly skipped: readonly Skipped[];
}

/**
 * Returns the newest intact generation that matches `wanted` and `asOf`, and the skipped generations that might have
 * matched too. Throws if there is none.
 */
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
      errors.fileStoreBackupUnusable,
      `the generations of ${folder.path} are missing, and its data cannot be restored without them`,
      {
        next: advise`Put its folder \`generations\` back, or use another backup. ${inTerminal('If the store is intact, run `robonet backup run` again.')}`,
      },
    );
  if (numbers.length === 0)
    throw new Fault(errors.fileStoreBackupUnusable, `${folder.path} has no generation: its first run did not finish`, {
      next: inTerminal('Run `robonet backup run` again on the mesh that made it.'),
    });
  const what =
    wanted === undefined ? (asOf === Infinity ? 'generation' : 'generation from that time') : `generation ${wanted}`;
  throw new Fault(
    errors.fileStoreBackupUnusable,
    `${folder.path} has no ${skipped.length === 0 && asOf < Infinity ? '' : 'intact '}${what}`,
    {
      next: inTerminal(`List them with \`robonet backup list ${folder.storage.name}\`.`),
    },
  );
}

/**
 * Returns the last generation numbered before `chosen` but dated between `asOf` and now, if any. A clock was wrong
 * then, and nothing shows which of the two dates is right.
 */
async function datedLater(folder: BackupFolder, chosen: number, asOf: number): Promise<Skipped[]> {
  const now = systemClock.wall();
  for (const number of asOf >= now ? [] : (await folder.numbers()).filter((each) => each < chosen).toReversed()) {
    const time = (await folder.readGeneration(number)).generation?.time ?? 0;
    if (time > asOf && time <= now) return [{ number, why: 'dated after a later generation, so a clock was wrong' }];
  }
  return [];
}
