/** Prints the plan and the result of a restore. */
import { itemWords } from '#mesh/approvals/secret-titles.ts';
import { formatLocal } from '#agent/cli/moment.ts';
import { finish, finishDryRun } from '#agent/features/storage/objects/public/transfer-output.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatRelative } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import { planLines, type RestoreReport, type RestoreSummary } from '../public/restore.ts';

export const formatDate = (at: number): string =>
  `${formatLocal(at).slice(0, 16)} (${formatRelative(at, systemClock.wall())})`;

export function describeDate({ at, newer }: Pick<RestoreSummary, 'at' | 'newer'>): string {
  const date = at === null ? 'the backup has no date' : `the backup has the changes up to ${formatDate(at)}`;
  if (newer === null) return `${date}; no newer one is known`;
  return printable(
    `${date}; a NEWER one is in ${newer.where}${newer.at === null ? '' : `, from ${formatDate(newer.at)}`}`,
  );
}

export function showPlan(summary: RestoreSummary, withSteps: boolean, { output }: VerbContext): void {
  const { notes, steps, failed } = summary;
  output.note(describeDate(summary), ...notes.map(printable));
  if (!withSteps || steps.length === 0) return;
  const lines = [
    ...planLines(summary),
    ...failed.map(({ name, error }) => `CANNOT restore ${itemWords(name)}: ${error}`),
  ];
  output.note('The plan:', ...lines.map((text) => printable(`  ${text}`)));
}

export function showResult(
  { would, damaged, volumes, state, ...report }: RestoreReport,
  { at, newer }: RestoreSummary,
  isDryRun: boolean,
  context: VerbContext,
): number {
  if (isDryRun) return finishDryRun(context, would, 'restore', report.failed);
  for (const volume of damaged)
    context.output.note(
      printable(`The backup of ${volume} is damaged. Choose another date with --as-of, or another backup with --from.`),
    );
  const all = { ...report, volumes, ...(state.length > 0 && { state }), source: { at, newer } };
  return finish(context, all, 'restored', at === null ? '' : ` as of ${formatLocal(at).slice(0, 16)}`);
}
