/** Relates the losses of failovers to the snapshots that keep their changes. Pure. */
import { formatBytes } from '#core/terminal/size.ts';
import type { LostWrites, SetAside, VolumeSet } from '../public/records.ts';
import { parseSnapshot } from '../public/snapshot-id.ts';
import { lossesOf } from './describe.ts';
import { compareSnapshots, historyOf, isAbandoned } from './snapshots.ts';

export const isSetAside = (snapshot: string): boolean => snapshot.endsWith('-unreplicated');

/** Returns the latest undismissed loss of the snapshot's node that began before it. */
function lossOf(record: VolumeSet, { snapshot, node }: SetAside): LostWrites | undefined {
  const { epoch, at } = parseSnapshot(snapshot);
  const precedes = (loss: LostWrites): boolean =>
    loss.snapshot === undefined
      ? loss.since <= at && at <= (loss.until ?? Infinity)
      : parseSnapshot(loss.snapshot).epoch <= epoch;
  return lossesOf(record).findLast((loss) => loss.node === node && precedes(loss));
}

/** Returns the snapshot that has the changes of a loss, once its node has returned with them. */
export function setAsideOf(record: VolumeSet, loss: LostWrites): SetAside | undefined {
  return record.setAside?.find((each) => lossOf(record, each) === loss);
}

/** Returns the last of the snapshots `ids` that the service's history shares with a snapshot that was set aside. */
export function branchPointOf(snapshot: string, ids: readonly string[], record: VolumeSet): string | undefined {
  const { epoch, base, forks } = record;
  const own = parseSnapshot(snapshot);
  // Where a group's volumes were restored in place, the history has no branch.
  if (epoch === own.epoch) return undefined;
  // A rollback or a restore records no fork.
  if (epoch === own.epoch + 1 && base !== null && ids.includes(base)) return base;
  return historyOf(ids).findLast((each) => compareSnapshots(each, own) < 0 && !isAbandoned(each, forks))?.id;
}

export function describeSetAside({ snapshot, bytes }: Pick<SetAside, 'bytes' | 'snapshot'>): string {
  if (bytes === null) return `the snapshot ${snapshot}`;
  const size = bytes === 0 ? 'only changes to names, attributes or empty files' : `${formatBytes(bytes)} of changes`;
  return `the snapshot ${snapshot} (${size})`;
}
