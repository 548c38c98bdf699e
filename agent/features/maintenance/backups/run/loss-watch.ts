/** Compares a run's volumes and host paths with those of the run before, and updates the holds. */
import { volumesOf } from '../public/migrations.ts';
import type { BackupFolder } from '../format/backup-folder.ts';
import { type Entry, type Generation, totalBytes } from '../model/generations.ts';
import { hasExpired, type Hold, withHold } from '../model/holds.ts';
import { intactManifestOf } from '../format/saved-state.ts';
import { type Shrinkage, shrinkageOf } from './shrinkage.ts';
import { hostPathOf } from '../state/manifest.ts';

/** The entries of each volume and host path in a generation, by `APP/VOLUME` or host path. */
export type Copies = ReadonlyMap<string, readonly Entry[]>;

export interface WatchedRun {
  /** The newest generation of the folder `mesh` before this run. */
  readonly previous: Generation;
  readonly copies: Copies;
  /** The volumes that the last restore has left out. */
  readonly unrestored: ReadonlySet<string>;
  readonly time: number;
  readonly elapsedMs: number;
  /** True with `--allow-shrink`, by which the owner gives up the lost data. */
  readonly allowsShrink: boolean;
}

const isHostPath = (path: string): boolean => path.startsWith('/');

export function copiesOf(volumes: readonly Entry[], state: readonly Entry[]): Map<string, Entry[]> {
  const hostPaths = [...Map.groupBy(state, ({ name }) => name)].flatMap(([name, entries]) => {
    const path = hostPathOf(name);
    return path === undefined ? [] : [[path, entries] as const];
  });
  return new Map([...Map.groupBy(volumes, ({ name }) => name), ...hostPaths]);
}

export async function holdsAfter(backup: BackupFolder, run: WatchedRun): Promise<Hold[]> {
  const { previous, copies, unrestored, time, elapsedMs } = run;
  let holds: Hold[] = [];
  for (const hold of previous.holds ?? []) {
    // While the restore's record names the volume, the hold shows that this loss was already handled.
    if (hold.cause === 'restore' && unrestored.has(hold.path)) holds.push(hold);
    else if (hold.generation !== null && !hasExpired(hold, elapsedMs))
      holds.push({ ...hold, isRefilled: hold.isRefilled || (await isRefilled(backup, hold, copies)) });
  }
  for (const [path, before] of await copiesIn(backup, previous)) {
    const after = copies.get(path);
    if (after === undefined) continue;
    const isFirstSinceRestore =
      unrestored.has(path) &&
      after[0]?.version !== before[0]?.version &&
      !holds.some((each) => each.path === path && each.cause === 'restore');
    const found = isFirstSinceRestore ? ({ cause: 'restore' } as const) : await compare(backup, path, before, after);
    const bytes = { bytesBefore: totalBytes(before), bytesAfter: totalBytes(after) };
    // An emptied host path keeps its earlier copy, so each run finds that loss again.
    const isHeld = holds.some(
      (each) => each.path === path && !each.isRefilled && each.bytesBefore === bytes.bytesBefore,
    );
    if (found === undefined || (isHeld && !isFirstSinceRestore)) continue;
    const held = { generation: previous.number, heldFrom: previous.time ?? 0 };
    holds = withHold(holds, { path, ...found, ...bytes, ...held, at: time, elapsedMs });
  }
  if (!run.allowsShrink) return holds;
  return holds.filter(({ cause }) => cause === 'restore').map((hold) => ({ ...hold, generation: null }));
}

async function isRefilled(backup: BackupFolder, { path, generation }: Hold, copies: Copies): Promise<boolean> {
  const after = copies.get(path);
  if (after === undefined || generation === null) return false;
  const held = (await backup.mesh().readGeneration(generation)).generation;
  const before = held && (await copiesIn(backup, held)).get(path);
  return before !== undefined && (await compare(backup, path, before, after)) === undefined;
}

function compare(
  backup: BackupFolder,
  path: string,
  before: readonly Entry[],
  after: readonly Entry[],
): Promise<Shrinkage | undefined> {
  const excludesOf = ([entry]: readonly Entry[]): string => entry?.metadata['excludes'] ?? '';
  // The owner has left a part out on purpose.
  if (after.length > 0 && excludesOf(before) !== excludesOf(after)) return Promise.resolve(undefined);
  const { repository } = isHostPath(path) ? backup.mesh() : backup.volumes();
  return shrinkageOf(repository, before, after, isHostPath(path));
}

/** Returns the copies in a generation of the folder `mesh`, and in its generation of volumes. */
async function copiesIn(backup: BackupFolder, generation: Generation): Promise<Copies> {
  const number = await volumesOf(generation, () => intactManifestOf(backup.mesh(), generation));
  const volumes = number === undefined ? undefined : (await backup.volumes().readGeneration(number)).generation;
  return copiesOf(volumes?.entries ?? [], generation.entries);
}
