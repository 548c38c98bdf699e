/** Derives the state of rollouts and the content of the layers from the stored history. Pure. */
import type { CHANGE_STATES } from './public/change-states.ts';
import type { Assignment, Change, Entry, History } from './public/records.ts';

export const slotOf = ({ scope, key }: Assignment): string => `${scope} ${key}`;

export function latestVersion({ changes }: History): number {
  return changes.at(-1)?.version ?? 0;
}

/**
 * Returns the state of a change's rollout. `waitingFor` lists the nodes of the current stage that have not reported.
 */
export function progressOf(
  { changes, reports }: History,
  { version, rollout }: Change,
): { state: (typeof CHANGE_STATES)[number]; waitingFor: string[] } {
  if (rollout !== undefined && changes.some(({ cancels }) => cancels === version))
    return { state: 'cancelled', waitingFor: [] };
  for (const stage of rollout?.stages ?? []) {
    const reported = reports.filter((report) => report.version === version && stage.includes(report.aid));
    if (reported.some(({ failure }) => failure !== null)) return { state: 'reverted', waitingFor: [] };
    const waitingFor = stage.filter((aid) => !reported.some((report) => report.aid === aid));
    if (waitingFor.length > 0) return { state: 'running', waitingFor };
  }
  return { state: 'applied', waitingFor: [] };
}

export function changesIn(history: History, ...states: readonly (typeof CHANGE_STATES)[number][]): readonly Change[] {
  return history.changes.filter((change) => states.includes(progressOf(history, change).state));
}

export function fold(
  baseline: readonly Entry[],
  changes: readonly Pick<Change, 'version' | 'edits'>[],
): readonly Entry[] {
  const entries = new Map(baseline.map((entry) => [slotOf(entry), entry]));
  for (const { version, edits } of changes)
    for (const { previous: _previous, ...edit } of edits) {
      if (edit.value === undefined) entries.delete(slotOf(edit));
      else entries.set(slotOf(edit), { ...edit, version });
    }
  return [...entries.values()];
}

/** Returns the entries of all layers after the completed changes up to and including `version`. */
export function entriesAt(history: History, version = Infinity): readonly Entry[] {
  return fold(
    history.baseline,
    changesIn(history, 'applied').filter((change) => change.version <= version),
  );
}
