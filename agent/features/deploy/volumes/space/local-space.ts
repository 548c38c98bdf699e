/** What the services feature learns about the space of this node's volumes. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import { pathOf } from '../sets/contents.ts';
import type { LocalSpace } from '../public/interfaces.ts';
import { limitOf } from '../sets/local-set.ts';
import type { LocalVolumes } from '../node/local-volumes.ts';
import type { Parts } from '../sets/parts.ts';
import type { Sizes } from './sizes.ts';
import { pruningAdvice } from './space-problems.ts';

export function localSpace({ pool, platform }: Parts, local: LocalVolumes, sizes: Sizes): LocalSpace {
  /** For each service, a key of the last lookup that found its file: the volume, path, snapshot and minute. */
  const found = new Map<string, string>();
  return {
    measure: () => pool.measure(),
    foldersOf: (service) => {
      const { set, holder } = local.find(service) ?? {};
      if (set === undefined || holder === undefined) return [];
      const present = Object.entries(set.record.volumes).filter(
        ([, kind]) => kind === 'local' || set.copy.lives.includes(holder.epoch),
      );
      try {
        return present.map(([volume, kind]) => ({
          volume,
          kind,
          path: pathOf(set, volume, kind),
          limitBytes: limitOf(set, volume),
        }));
      } catch (error) {
        if (isFault(error, ERROR_CODE.volumeDataUnavailable)) return []; // the disk is missing
        throw error;
      }
    },
    noteSize: (service, volume, bytes) => sizes.note(local.get(service).set, volume, bytes),
    hasFile: async (service, volume, path) => {
      const { set } = local.get(service);
      const look = [volume, path, set.copy.snapshots.at(-1), Math.floor(platform.clock.mono() / MINUTE)].join();
      if (found.get(service) === look) return true;
      const exists = await pool.disk.hasEntry(await local.holder(service).folderOf(volume), path);
      if (exists) found.set(service, look);
      return exists;
    },
    pruningAdvice: (service) => pruningAdvice([local.find(service)?.set ?? []].flat(), sizes),
  };
}
