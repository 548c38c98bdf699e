/** Makes a holder's damaged files readable again, so that its volumes can leave a failing disk. */
import { messageOf } from '#core/node/command-line/report.ts';
import { canMove, type Holder } from './holder.ts';
import { localFolderOf, type LocalSet } from '../sets/local-set.ts';
import { isOnline, reportOf } from '../sets/parts.ts';
import type { Rescue, BackedUpFiles } from '../public/relocation.ts';
import { newestOf } from '../model/snapshots.ts';

export interface Mending extends Rescue {
  readonly fromBackup: BackedUpFiles;
}

type Source = () => AsyncIterable<Uint8Array>;

/**
 * Repairs the damaged files of the replicated or of the local volumes, from a standby or a backup. Stops the service
 * meanwhile. Returns false if all files can be read.
 */
export async function mendFiles(
  set: LocalSet,
  holder: Holder,
  kind: 'replicated' | 'local',
  rescue: Mending,
): Promise<boolean> {
  const { parts, service, copy } = set;
  const { disk } = parts.pool;
  const isLocal = kind === 'local';
  if (isLocal && canMove(set.record)) return false;
  const folder = isLocal ? localFolderOf(parts, service, set) : copy.livePath(holder.epoch);
  const found = await (isLocal ? disk.unreadableIn(folder) : set.findDamage([]));
  if (found.length === 0) return false;
  await holder.whileStopped('saving damaged files', async () => {
    // The standbys then have the present version of each file, unless its changes are what is damaged.
    if (!isLocal) await replicateNow(set, holder);
    const standbys = isLocal ? [] : await snapshotsOfStandbys(set);
    for (const entry of found.map((path) => path.slice('./'.length))) {
      const [name = '', ...rest] = entry.split('/');
      const path = rest.join('/');
      const fromStandbys = standbys.map(({ node, snapshot }): Source => () => {
        const request = { service, name, snapshot, path };
        return parts.platform.streams.open(node, 'volumes.send-file', request, { signal: rescue.signal });
      });
      const fromBackup: Source = () => rescue.fromBackup(`${service}/${entry}`, rescue.signal);
      if (await mendFromAny(set, folder, entry, [...fromStandbys, fromBackup])) continue;
      rescue.signal.throwIfAborted();
      // Record the loss first, so that no power cut leaves zeros that nobody knows of.
      rescue.onLoss({ service, kind: 'file', name: entry });
      await disk.mend(folder, entry, null);
    }
    // The snapshots with the bad blocks stay behind, and the standbys need a parent in common.
    if (!isLocal) await replicateNow(set, holder);
  });
  await set.recheckDamage();
  return true;
}

async function mendFromAny(set: LocalSet, folder: string, entry: string, sources: readonly Source[]): Promise<boolean> {
  const { platform, pool } = set.parts;
  for (const source of sources)
    try {
      if (await pool.disk.mend(folder, entry, source())) return true;
    } catch (error) {
      platform.log('info', `a copy of ${set.service}/${entry} cannot be used: ${messageOf(error)}`);
    }
  return false;
}

/**
 * Takes a snapshot of the stopped service and sends it to the standbys. A standby without a copy is left out, because
 * the service would stay stopped during a full transfer.
 */
async function replicateNow({ parts, record }: LocalSet, holder: Holder): Promise<void> {
  const { replicator } = holder;
  await holder.snapshotOfStopped();
  const current = record.standbys.filter((node) => isOnline(parts, node) && replicator.statusOf(node).ageMs !== null);
  await Promise.allSettled(current.map((node) => replicator.flush(node)));
}

async function snapshotsOfStandbys({
  parts,
  service,
  record,
}: LocalSet): Promise<{ node: string; snapshot: string }[]> {
  const found = [];
  for (const node of record.standbys) {
    const snapshot = newestOf((await reportOf(parts, node, service))?.snapshots ?? [])?.id;
    if (snapshot !== undefined) found.push({ node, snapshot });
  }
  return found;
}
