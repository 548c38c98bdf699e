/** The dates to which a backup can return an app's volumes. */
import { namesSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import type { BackupFolder } from '../format/backup-folder.ts';
import { type Generation, snapshotOf } from '../model/generations.ts';
import type { DatedBackup } from '../model/schemas.ts';
import { isSetAsideName } from '../model/set-aside.ts';

/** `name` is an app, or one of its volume sets. Generations with a file of more than `bytesMax` are skipped. */
export async function datesOf(
  backup: BackupFolder,
  name: string,
  bytesMax: number,
): Promise<Omit<DatedBackup, 'target'>[]> {
  const folder = backup.volumes();
  const dates: Omit<DatedBackup, 'target'>[] = [];
  for (const number of await folder.numbers()) {
    if ((await folder.sizeOfGeneration(number)) > bytesMax) continue;
    const { generation } = await folder.readGeneration(number);
    const date = generation && dateIn(generation, name);
    if (date !== undefined) dates.push(date);
  }
  return dates;
}

/** A run that could not read a volume keeps its earlier copy, which must not be offered under the run's date. */
function dateIn({ time, isPartial, entries }: Generation, name: string): Omit<DatedBackup, 'target'> | undefined {
  if (time === null) return undefined;
  const bySet = Map.groupBy(
    entries.filter((entry) => !isSetAsideName(entry.name)),
    (entry) => entry.name.split('/')[0] ?? '',
  );
  const sets = [...bySet].filter(([set]) => namesSet(name, set));
  const isFromThisRun = (own: Generation['entries']): boolean =>
    isPartial !== true || own.some((entry) => Date.parse(snapshotOf(entry)?.time ?? '') >= time);
  const older = sets.filter(([, own]) => !isFromThisRun(own)).map(([set]) => set);
  return older.length === sets.length ? undefined : { at: time, older };
}
