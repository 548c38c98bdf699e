/** A successor that reaches the former holder before it starts the service continues from that node's last state. */
import { fetchSnapshot } from '../replication/fetch.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { isDiskHung, nameOf, reportOf } from '../sets/parts.ts';
import { refused } from '../public/errors.ts';
import { volumesOfKind } from '../public/records.ts';
import { parseSnapshot } from '../public/snapshot-id.ts';

/**
 * Fetches the former holder's last changes, and returns their snapshot. Runs on the successor, before it writes the
 * record.
 */
export async function fetchLastChanges(set: LocalSet, from: string): Promise<string> {
  const { parts, service, record } = set;
  const { epoch } = record;
  const timeoutMs = LIMITS.lastChangesMsMax;
  const signal = AbortSignal.timeout(timeoutMs);
  // The failure detector may not have noticed yet that the node is dead.
  if ((await reportOf(parts, from, service)) === undefined) throw refused('it does not respond');
  const snapshot = await parts.platform.rpc.call(from, 'volumes.seal', { service, epoch }, { timeoutMs });
  if (parseSnapshot(snapshot).epoch !== epoch - 1) throw refused(`its snapshot ${snapshot} is from another epoch`);
  await fetchSnapshot(set, snapshot, { signal });
  return snapshot;
}

/**
 * Kills the service on the former holder, and returns a snapshot of all that it has written. `epoch` is the
 * successor's.
 */
export async function sealLastChanges(set: LocalSet, successor: string, epoch: number): Promise<string> {
  const { parts, copy, service } = set;
  const name = nameOf(parts, set.self);
  await set.read();
  if (await set.hasDataInContainers()) throw refused(`${name} has files of ${service} that are in no volume`);
  // This needs no disk. The service cannot start here in the successor's epoch.
  if (set.record.epoch === epoch && set.record.base === set.finalSnapshot) return set.finalSnapshot;
  if (isDiskHung(parts) || set.damage.length > 0) throw refused(`the disk of ${name} has failed`);
  return set.disk.runExclusive(async () => {
    const { record } = set;
    if (record.holder !== successor || record.epoch !== epoch || record.waitMs === 0)
      throw refused(`${nameOf(parts, successor)} is not taking over the volumes of ${service}`);
    await set.revoke();
    await copy.load();
    const past = epoch - 1;
    const lacking = refused(`${name} no longer has all the data of ${service}`);
    // A disk that has gone back in time lacks the snapshot that the successor has.
    if (!copy.lives.includes(past) || !copy.snapshots.includes(record.base ?? '')) throw lacking;
    // No client has seen what a version on trial wrote.
    if (record.trial?.epoch === past) return record.trial.snapshot;
    const snapshot = await set.snapshotOfPast(past, volumesOfKind(record, 'replicated'));
    if (snapshot === undefined) throw lacking;
    return snapshot;
  });
}
