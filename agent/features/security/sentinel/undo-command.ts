import { clientOfOtherMember } from '#agent/cli/other-member.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration, formatLimit } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import type { UndoResult } from './contract.ts';
import { ban, bansOf, withBans } from './undo-bans.ts';

export async function undo(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const node = invocation.argument(0) ?? '';
  const sinceMs = invocation.number('since');
  if (sinceMs === undefined)
    throw new Fault('RN-CLI-001', 'say how far back to undo', {
      next: `Add --since, such as --since 2h; \`robonet sentinel explain ${node}\` shows the times.`,
    });
  const client = await clientOfOtherMember(invocation, signal);
  const options = { signal, timeoutMs: 0 };
  const scope = {
    sinceMs,
    ...(invocation.flag('unverified') && { includeUnverified: true }),
    ...(invocation.flag('keepData') && { keepData: true }),
  };
  const planned = await client.call('sentinel.undo', { node, ...scope, dryRun: true }, options);
  const bans = invocation.flag('keepNodes') ? [] : bansOf(planned);
  const preview = withBans(planned, bans);
  const would = preview.reports.flatMap(({ what, reverted, changes }) => [
    ...changes.map(({ name, action }) => `${action}: ${name}${name === what ? '' : ` (${what})`}`),
    ...(reverted > changes.length ? [`revert ${reverted - changes.length} more ${what}`] : []),
  ]);
  const span = `${preview.name} in the last ${formatLimit(sinceMs)}`;
  if (preview.connectedMs !== null)
    output.note(
      `This node has been connected for only ${formatDuration(preview.connectedMs)}. It may lack or misdate earlier changes; a node that stayed up knows them.`,
    );
  if (invocation.flag('dryRun')) {
    if (would.length > 0 || preview.failures.length === 0)
      sayWould(context, ...(would.length === 0 ? [`revert no change by ${span}`] : would));
    return reportOmissions(preview, context);
  }
  let result = preview;
  if (would.length > 0) {
    output.line(printable(`Changes by ${span}:`), ...would.map((line) => printable(`  ${line}`)));
    if (!invocation.flag('yes')) await confirm(signal);
    output.note('Reverting. Each changed service is checked, which can take minutes.');
    result = await client.call(
      'sentinel.undo',
      { node: preview.aid, ...scope, until: preview.until, dryRun: false },
      options,
    );
    result = await ban(client, result, bans, context);
  }
  output.document('sentinel-undone', result);
  const counts = result.reports
    .filter(({ reverted }) => reverted > 0)
    .map(({ what, reverted }) => `${what}: ${reverted}`);
  if (counts.length > 0) output.line(printable(`Reverted ${counts.join(', ')}.`));
  else if (result.reports.some(({ skipped }) => skipped > 0)) output.line('Nothing was reverted.');
  else if (result.failures.length === 0) output.line(printable(`There is no change by ${span} to revert.`));
  return reportOmissions(result, context);
}

function reportOmissions({ reports, failures }: UndoResult, { output }: VerbContext): number | undefined {
  for (const { what, skipped, skips } of reports) {
    for (const { name, reason } of skips) output.note(printable(`not reverted: ${name}: ${reason}`));
    if (skipped > skips.length) output.note(`not reverted: ${skipped - skips.length} more ${what}`);
  }
  for (const { feature, name, error } of failures)
    output.note(
      printable(
        name === undefined ? `${feature} failed, so run this command again: ${error}` : `failed: ${name}: ${error}`,
      ),
    );
  return failures.length > 0 ? EXIT.failed : undefined;
}
