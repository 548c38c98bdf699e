/** Finds the subvolumes that an app has made in its volumes. Automatic snapshots, and thus the standbys, lack their contents. */
import type { Problem } from '#agent/platform/health/health.ts';
import { advise } from '#core/errors/advice.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';
import { describePaths } from '../public/describe-paths.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { serviceOfSet } from '../public/node-sets.ts';

const holdsLive = (set: LocalSet): boolean => set.record.holder === set.self && set.currentPath !== undefined;

export class Nesting {
  /**
   * Each set's newest snapshot at its last search. Creating a subvolume changes the enclosing subvolume, so a set
   * without a new snapshot needs no search.
   */
  readonly #searches = new WeakMap<LocalSet, { readonly snapshot: string | undefined; readonly at: number }>();

  async round(sets: readonly LocalSet[]): Promise<void> {
    for (const set of sets) {
      const { copy, disk, parts } = set;
      if (!copy.isLoaded || parts.pool.hasFailed) continue;
      if (copy.hasUnusedWhole) await disk.runExclusive(() => copy.dropUnusedWhole());
      const snapshot = copy.snapshots.at(-1);
      const last = this.#searches.get(set);
      const isTooSoon = copy.nested.length > 0 && sinceBoot() - (last?.at ?? -Infinity) < LIMITS.nestedRecheckMs;
      if (!holdsLive(set) || last?.snapshot === snapshot || isTooSoon) continue;
      await copy.findNested(set.record.epoch);
      this.#searches.set(set, { snapshot, at: sinceBoot() });
    }
  }
}

export function nestingProblems(sets: readonly LocalSet[]): readonly Problem[] {
  return sets
    .filter((set) => set.copy.nested.length > 0 && holdsLive(set))
    .map(({ service, record, copy }) => {
      const name = serviceOfSet(service);
      const hasStandby = record.standbys.length > 0;
      const restart = remedy('repairs', `service update ${name} --restart`, ['services.restart', { name }], {
        role: 'admin-key',
      });
      const lacking = hasStandby ? 'its copies on other nodes and its snapshots' : 'its snapshots';
      return {
        code: 'VOLUME_INCOMPLETE',
        severity: hasStandby ? 'critical' : 'warning',
        subject: service,
        service: name,
        text: `${service} has made a btrfs subvolume, so ${lacking} lack ${describePaths(copy.nested)}`,
        summary: `${hasStandby ? 'the copies' : 'the snapshots'} lack a btrfs subvolume`,
        ...advise`Run ${restart}, which turns it into a plain folder. If this recurs, set the app to use no subvolumes.`,
      };
    });
}
