/** The problems of a nearly full disk, and of a volume near its limit. */
import type { Problem } from '#agent/platform/health/health.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { type Advice, advise } from '#core/errors/advice.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalSet } from '../sets/local-set.ts';
import type { Space } from '../storage/pool.ts';
import type { Sizes } from './sizes.ts';

const NEAR_LIMIT = 0.9;

/**
 * Returns advice to prune the snapshots that hold the most space, or empty advice if none hold a useful amount. Also
 * starts to measure the snapshots if that is due.
 */
export function pruningAdvice(sets: readonly LocalSet[], sizes: Sizes): Advice {
  for (const set of sets) void sizes.measureSnapshots(set);
  const held = sets.map((set) => ({ volume: set.service, bytes: sizes.heldBy(set) ?? 0 }));
  const [most] = held.sort((a, b) => b.bytes - a.bytes);
  if (most === undefined || most.bytes < LIMITS.freedBytesMin) return { next: '' };
  const { volume, bytes } = most;
  const prune = remedy('discards', `volume prune ${volume}`, ['volumes.prune', { volume }], { role: 'admin-key' });
  return advise`The snapshots of ${volume} hold ${formatBytes(bytes)} of deleted data; ${prune} frees it. `;
}

export function lowSpace(space: Space | undefined, sets: readonly LocalSet[], sizes: Sizes): readonly Problem[] {
  if (space === undefined) return [];
  const { freeBytes, reserveBytes, totalBytes } = space;
  const lowBytes = Math.max(2 * reserveBytes, Math.min(totalBytes / 10, LIMITS.ampleBytes));
  if (freeBytes >= lowBytes) return [];
  const list = remedy('reads', 'volume list', ['volumes.space', {}]);
  return [
    {
      code: 'VOLUME_DISK_LOW',
      severity: freeBytes < Math.max(2 * reserveBytes, lowBytes / 2) ? 'critical' : 'warning',
      text: `the disk that holds volumes has only ${formatBytes(freeBytes)} free`,
      ...advise`${pruningAdvice(sets, sizes)}Delete files on it, or use a larger disk. ${list} shows the size of each volume.`,
    },
  ];
}

export function nearLimit(sets: readonly LocalSet[], sizes: Sizes): readonly Problem[] {
  const volumes = sets.filter(({ record, self }) => record.holder === self).flatMap((set) => sizes.of(set));
  return volumes.flatMap(({ service, name, bytes, limitBytes }): Problem[] => {
    if (bytes === null || limitBytes === null || bytes < NEAR_LIMIT * limitBytes) return [];
    const volume = `${service}/${name}`;
    const gibibytes = Math.ceil((1.5 * bytes) / 2 ** 30);
    const raise = remedy(
      'dismisses',
      `volume limit ${volume} ${String(gibibytes)}G`,
      ['volumes.set-limit', { volume, bytes: gibibytes * 2 ** 30 }],
      { role: 'admin-key' },
    );
    const text = `${volume} takes ${formatBytes(bytes)}, and its limit is ${formatBytes(limitBytes)}`;
    const advice = advise`Delete files in it, or run ${raise}.`;
    return [{ code: 'VOLUME_NEAR_LIMIT', severity: 'warning', subject: volume, service, text, ...advice }];
  });
}
