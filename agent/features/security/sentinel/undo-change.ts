/** Reverts what a node has changed, and bans the machines that it admitted without an operator key. */
import * as z from 'zod';
import { consequencesOf } from '#agent/features/cluster/changes/public/node-plan.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { formatDuration, formatLimit } from '#core/terminal/duration.ts';
import type { UndoResult } from './contract.ts';
import { ban, bansOf, withBans } from './undo-bans.ts';

const input = z.strictObject({
  node: nodeReference,
  sinceMs: z.number(),
  includeUnverified: z.literal(true).optional(),
  keepData: z.literal(true).optional(),
  keepNodes: z.boolean().default(false).describe('do not ban the machines that it admitted without a key'),
});

const spanOf = ({ name }: UndoResult, sinceMs: number): string => `${name} in the last ${formatLimit(sinceMs)}`;

export const undoChanges = defineChange({
  name: 'sentinel.undo',
  summary: 'Revert what a node has changed recently.',
  method: 'sentinel.undo',
  input,
  async plan({ keepNodes, ...scope }, { api }) {
    const planned = await api.call('sentinel.undo', { ...scope, dryRun: true });
    const bans = keepNodes ? [] : bansOf(planned);
    const preview = withBans(planned, bans);
    const steps = preview.reports.flatMap(({ what, reverted, changes }) => [
      ...changes.map(({ name, action }) => `${action}: ${name}${name === what ? '' : ` (${what})`}`),
      ...(reverted > changes.length ? [`revert ${reverted - changes.length} more ${what}`] : []),
    ]);
    const hasSteps = steps.length > 0;
    const connectedFor = preview.connectedMs === null ? undefined : formatDuration(preview.connectedMs);
    const consequences = await Promise.all(bans.map((machine) => consequencesOf(api, machine, 'ban')));
    const isEmpty = !hasSteps && preview.failures.length === 0;
    return {
      steps: isEmpty ? [`revert no change by ${spanOf(preview, scope.sinceMs)}`] : steps,
      consequences: consequences.flat(),
      warnings: [
        ...(connectedFor === undefined
          ? []
          : [
              `This node has been connected for only ${connectedFor}. It may lack or misdate earlier changes; a node that stayed up knows them.`,
            ]),
        ...skipsOf(preview),
        ...failuresOf(preview),
      ],
      resolved: { preview, bans, hasSteps },
    };
  },
  async run({ preview, bans, hasSteps }, context) {
    const { keepNodes, ...scope } = context.input;
    let result = preview;
    if (hasSteps) {
      context.output.note('Reverting. Each changed service is checked, which can take minutes.');
      const request = { ...scope, node: preview.aid, until: preview.until, dryRun: false };
      result = await ban(await context.api.call('sentinel.undo', request), keepNodes ? [] : bans, context);
    }
    // Do not list the machines that the owner chose to keep as skipped.
    const left = keepNodes ? withBans(result, bansOf(result)) : result;
    return {
      message: summaryOf(result, scope.sinceMs),
      skipped: [...skipsOf(left), ...failuresOf(result)],
      hasFailed: result.failures.length > 0,
      result,
    };
  },
});

function summaryOf(result: UndoResult, sinceMs: number): string {
  const counts = result.reports
    .filter(({ reverted }) => reverted > 0)
    .map(({ what, reverted }) => `${what}: ${reverted}`);
  if (counts.length > 0) return `Reverted ${counts.join(', ')}.`;
  const hasOmissions = result.failures.length > 0 || result.reports.some(({ skipped }) => skipped > 0);
  return hasOmissions ? 'Nothing was reverted.' : `There is no change by ${spanOf(result, sinceMs)} to revert.`;
}

function skipsOf({ reports }: UndoResult): string[] {
  return reports.flatMap(({ what, skipped, skips }) => [
    ...skips.map(({ name, reason }) => `not reverted: ${name}: ${reason}`),
    ...(skipped > skips.length ? [`not reverted: ${skipped - skips.length} more ${what}`] : []),
  ]);
}

function failuresOf({ failures }: UndoResult): string[] {
  return failures.map(({ feature, name, error }) =>
    name === undefined ? `${feature} failed, so run this command again: ${error}` : `failed: ${name}: ${error}`,
  );
}
