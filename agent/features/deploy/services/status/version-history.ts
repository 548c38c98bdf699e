/** A service's versions, each with the snapshot of its data. */
import { isDeepStrictEqual } from 'node:util';
import type { SnapshotView } from '#agent/features/deploy/volumes/public/schemas.ts';
import { versionOf } from '../public/versions.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { VersionView } from '../public/schemas.ts';
import type { Parts } from '../cluster/parts.ts';
import { hasVolumes } from '../data/volume-link.ts';

/** Returns the snapshots of a service's volumes, oldest first. */
export async function snapshotsOf(
  { platform, records, volumes }: Parts,
  name: string,
): Promise<readonly SnapshotView[]> {
  const specs = [records.find(name).value.spec, ...records.historyOf(name).flatMap(({ spec }) => spec ?? [])];
  if (!specs.some(hasVolumes)) return [];
  if (records.isGlobal(name)) {
    const lists = await Array.fromAsync(volumes.setsOf(name), (volume) =>
      platform.api.call('volumes.snapshots', { volume }),
    );
    return lists.flat().sort((a, b) => a.at - b.at);
  }
  return platform.api
    .call('volumes.snapshots', { volume: name })
    .catch((error: unknown) => (isFault(error, ERROR_CODE.volumeNotFound) ? [] : Promise.reject(error)));
}

/** Returns the snapshot of the data as that version last left it. */
export function snapshotOf(version: string, snapshots: readonly SnapshotView[]): SnapshotView | undefined {
  return snapshots.findLast(({ updates = [] }) => updates.some(({ from }) => from === version));
}

/** Returns a service's versions, ordered by when each was last deployed, oldest first. */
export async function listVersions(parts: Parts, name: string): Promise<VersionView[]> {
  const { records } = parts;
  const current = records.find(name).value;
  const { failed, versions } = records.placementOf(name);
  const snapshots = await snapshotsOf(parts, name);
  // The history of a large definition is short, and an older agent kept none.
  const undated = [...Object.values(versions), current.spec].map((spec) => ({ spec, at: 0, author: undefined }));
  // Adopting a service changes only its author.
  const changes = records
    .historyOf(name)
    .filter(({ spec }, index, all) => !isDeepStrictEqual(spec, all[index - 1]?.spec));
  const views = new Map<string, VersionView>();
  for (const { spec, at, author } of [
    ...undated,
    ...changes.filter(({ action }) => action !== 'scaled' && action !== 'undone'),
  ]) {
    if (spec === null) continue;
    const version = versionOf(spec);
    const snapshot = snapshotOf(version, snapshots);
    const isCurrent = version === versionOf(current.spec) && !failed.includes(version);
    const outcome = records.outcomeOf(name, version) ?? 'unproven';
    const earlierState = outcome === 'healthy' ? 'replaced' : outcome;
    views.delete(version);
    views.set(version, {
      version,
      at: at || null,
      author: author?.name ?? null,
      state: isCurrent ? 'current' : earlierState,
      ...(records.wasInterrupted(name, version) && { wasInterrupted: true }),
      images: Object.entries(spec.containers ?? {}).map(([container, { image, pin }]) => ({
        container,
        image,
        digest: pin?.digest ?? null,
      })),
      snapshot: snapshot === undefined ? null : { id: snapshot.id, at: snapshot.at },
    });
  }
  return [...views.values()];
}
