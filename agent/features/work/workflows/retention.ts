/** Deletes finished runs, so that the history stays within its limits. */
import { MINUTE, type Millis } from '#core/time/time.ts';
import type { Term } from './journal.ts';
import { WORKFLOW_LIMITS as LIMITS } from './public/limits.ts';
import type { RunRecord } from './public/records.ts';

/** How long a finished run is exempt from `historyPerWorkflowMax`, so that a burst of runs can be read. */
const RECENT_MS = MINUTE;
const DELETIONS_MAX = 300;

/**
 * Returns the ids of the finished runs to delete. A frequent workflow loses its runs first: every workflow's newest run
 * is kept before any second-newest. Runs are ordered by the store's revision, because a run may have ended under a
 * wrong clock.
 */
export function expiredRuns(
  runs: readonly (RunRecord & { readonly revision?: number })[],
  now: Millis,
  bytesMax: number = LIMITS.historyBytesMax,
): readonly string[] {
  const retried = new Set(
    runs.flatMap(({ state, retry }) => (state === 'running' && retry !== null ? [retry.of] : [])),
  );
  const counts = new Map<string, number>();
  const ranked = runs
    .filter(({ id, state }) => state !== 'running' && !retried.has(id))
    .toSorted((a, b) => (b.revision ?? 0) - (a.revision ?? 0) || (b.endedAt ?? 0) - (a.endedAt ?? 0))
    .map((run) => {
      counts.set(run.workflow, (counts.get(run.workflow) ?? 0) + 1);
      return { run, rank: counts.get(run.workflow) ?? 0 };
    })
    .sort((a, b) => a.rank - b.rank);
  let kept = 0;
  let bytes = 0;
  return ranked.flatMap(({ run, rank }) => {
    const isSurplus = rank > LIMITS.historyPerWorkflowMax && Math.abs(now - (run.endedAt ?? 0)) > RECENT_MS;
    if (isSurplus || kept >= LIMITS.historyRunsMax || (kept > 0 && bytes + run.bytes > bytesMax)) return [run.id];
    kept += 1;
    bytes += run.bytes;
    return [];
  });
}

/** Deletes expired runs, and the definitions that nothing refers to any more. */
export async function prune({ repository, fence }: Term, now: Millis, budget: number): Promise<void> {
  const { runs, steps, definitions, saved } = repository;
  const all = runs.list().map(({ value, revision }) => ({ ...value, revision }));
  const expired = new Set(expiredRuns(all, now, Math.min(budget, LIMITS.historyBytesMax)).slice(0, DELETIONS_MAX));
  const used = new Set(
    [...all.filter(({ id }) => !expired.has(id)), ...saved.list().map(({ value }) => value)].map(
      ({ version }) => version,
    ),
  );
  // A saved record that this version cannot read may refer to any definition.
  const isKnown = saved.keys().length === saved.list().length;
  const unused = definitions
    .keys()
    .filter((version) => isKnown && !used.has(version))
    .slice(0, DELETIONS_MAX);
  const writes = [
    ...[...expired].flatMap((id) => [runs.delete(id), steps.deleteUnder(id)]),
    ...unused.map((version) => definitions.delete(version)),
  ];
  // Starting a run writes its definition again, which fails these checks.
  if (writes.length > 0)
    await repository.commit(writes, [...fence, ...unused.map((version) => definitions.unchanged(version))]);
}
