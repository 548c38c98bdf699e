import type { Problem } from '#agent/platform/health/health.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { HealthReport } from './report.ts';

const NAMES_MAX = 3;

/** The outcome of asking a node for its report. `wall` in the report is advanced to the time of the verdict. */
export type Check =
  | { readonly report: HealthReport }
  | { readonly failure: 'older-version' | 'silent' | 'refused'; readonly detail: string };

/** A problem and the node that it is on; null for the mesh as a whole. */
export interface Located {
  readonly node: NodeView | null;
  readonly problem: Problem;
  /** Its text already names the node. */
  readonly isNamed?: true;
}

export interface Unchecked {
  readonly node: string;
  readonly reason: 'offline' | 'asleep' | 'drained' | 'older-version' | 'silent' | 'refused' | 'not-asked';
}

export interface ListedProblem extends Pick<Problem, 'code' | 'severity' | 'text' | 'next'> {
  /** Null unless it is on exactly one node. */
  readonly node: string | null;
  /** Empty for the mesh as a whole. */
  readonly nodes: readonly string[];
}

export interface Verdict {
  /** Worst first. */
  readonly problems: readonly ListedProblem[];
  /** Nodes that may have further problems. */
  readonly unchecked: readonly Unchecked[];
}

const REASONS: Readonly<Record<Unchecked['reason'], string>> = {
  offline: 'offline',
  asleep: 'asleep or away',
  drained: 'drained',
  'older-version': 'older version',
  silent: 'no answer',
  refused: 'refused',
  'not-asked': 'not asked yet',
};

/** "not checked: laptop (asleep or away)"; null if every node was. */
export function uncheckedText(unchecked: readonly Unchecked[]): string | null {
  const groups = [...Map.groupBy(unchecked, ({ reason }) => reason)].map(
    ([reason, group]) => `${namesOf(group.map(({ node }) => node))} (${REASONS[reason]})`,
  );
  return groups.length === 0 ? null : `not checked: ${groups.join('; ')}`;
}

export function namesOf(names: readonly string[]): string {
  return names.length <= NAMES_MAX + 1
    ? names.join(', ')
    : `${names.slice(0, NAMES_MAX).join(', ')} and ${String(names.length - NAMES_MAX)} more`;
}
