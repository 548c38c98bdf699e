/** Pure functions that describe a manifest in the plan and to the approvers. */
import { SHOWN_CHARACTERS } from '#mesh/approvals/order-text.ts';
import type { MachineDifference, Manifest } from './machine-state.ts';

type Changes = Pick<Manifest, 'files' | 'packages'>;

const verbOf = (exists: boolean | undefined): string =>
  exists === undefined ? 'write' : exists ? 'replace' : 'create';

export function linesOf({ packages, files }: Changes, known: MachineDifference['files']): readonly string[] {
  return [
    ...(packages.length === 0 ? [] : [`install ${packages.join(', ')}`]),
    ...files.map(({ path }) => `${verbOf(known.find((each) => each.path === path)?.exists)} ${path}`),
    ...new Set(files.flatMap(({ restart }) => restart.map((unit) => `restart ${unit}`))),
  ];
}

export function summaryOf(lines: readonly string[]): string {
  const text = lines.join('; ');
  return text.length > SHOWN_CHARACTERS.what ? `${text.slice(0, SHOWN_CHARACTERS.what)}…` : text;
}

/**
 * Whether `summary` describes these changes. "create", "replace" and "write" count as equal, because the requester may
 * not know which files exist. A truncated summary need only match the start, and is flagged to the approvers.
 */
export function isSummaryOf(summary: string, changes: Changes): boolean {
  const withOneVerb = (text: string): string => text.replaceAll(/(?<=^|; )(?:create|replace) /g, 'write ');
  const whole = withOneVerb(linesOf(changes, []).join('; '));
  if (summary.length <= SHOWN_CHARACTERS.what) return withOneVerb(summary) === whole;
  return whole.startsWith(withOneVerb(summary.replace(/\S*…$/, '')));
}
