import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { confirm } from '#agent/features/cluster/approvals/public/prompt.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import * as changes from './changes.ts';
import { undoChanges } from './undo-change.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { clientOfOtherMember } from '#agent/cli/other-member.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatRelative } from '#core/terminal/duration.ts';
import { printable, renderPairs, renderTable } from '#core/terminal/table.ts';
import { MINUTE } from '#core/time/time.ts';
import type { PeerView } from './contract.ts';
import { ACTIVITIES, describeFinding, PER_NODE } from './wording.ts';
import { releaseNode, releaseNodeHere } from './public/release-changes.ts';

export async function status(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const view = await clientFor(invocation).call('sentinel.status', {}, { signal });
  output.document('sentinel-status', view);
  output.line(
    view.mode === 'enforce'
      ? 'Sentinel is enforcing.'
      : 'Sentinel only observes: it raises alerts, but restricts nobody.',
  );
  if (view.doubt !== null) output.line(view.doubt);
  const columns = ['NODE', 'STAGE', 'SEEN', 'REPORTED BY'];
  const rows = view.peers.map((peer) =>
    [peer.name, peer.stage, seen(peer), peer.reports.map(({ observer }) => observer).join(', ')].map(printable),
  );
  for (const line of rows.length === 0 ? ['This node has no peers yet.'] : renderTable(columns, rows))
    output.line(line);
  for (const notice of view.peers.flatMap(({ notices }) => notices)) output.line(printable(notice));
  for (const { name, next, undo } of view.peers)
    if (undo !== null) output.line(printable(`${name}: ${next}. Undo: ${undo}`));
  return undefined;
}

export async function explain(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const client = await clientOfOtherMember(invocation, signal);
  const peer = await client.call('sentinel.explain', { node: invocation.argument(0) ?? '' }, { signal });
  output.document('sentinel-peer', peer);
  const { needed, observers } = peer.quorum;
  const sections: Record<string, readonly string[]> = {
    Node: [peer.name],
    Stage: [peer.stage],
    Seen: [seen(peer)],
    Notices: peer.notices,
    Did: [
      ...peer.activity.map(describeActivity),
      ...(peer.unanswered ?? []).map((name) => `unknown on ${name}, which did not answer`),
    ],
    Reports: peer.reports.map(
      ({ observer, stage, finding }) =>
        `${observer}: ${stage}${finding === null ? '' : `, ${describeFinding(finding)}`}`,
    ),
    Quorum: [
      observers.length < needed ? 'the mesh is too small to disconnect it' : `${needed} of ${observers.join(', ')}`,
    ],
    Weight: [`${peer.weight.toFixed(2)} for its reports about others`],
    Next: [peer.next],
    Undo: peer.undo === null ? [] : [peer.undo],
    Revert: revertCommand(peer),
    Evict: peer.stage === 'disconnect' ? [`robonet node bar ${peer.name} --reason TEXT`] : [],
    History: peer.history.map(({ at, text }) => `${formatRelative(at, systemClock.wall())}: ${text}`),
  };
  const pairs = Object.entries(sections).flatMap(([label, lines]) =>
    lines.map((line, at) => [at === 0 ? label : '', printable(line)] as const),
  );
  for (const line of renderPairs(pairs)) output.line(line);
  return undefined;
}

export function release(invocation: Invocation, context: VerbContext): Promise<number> {
  const change = invocation.flag('local') ? releaseNodeHere : releaseNode;
  const options = { connect: clientOfOtherMember, document: 'sentinel-released' };
  return runChange(change, { node: invocation.argument(0) ?? '' }, invocation, context, options);
}

export function setMode(invocation: Invocation, context: VerbContext): Promise<number> {
  const mode = invocation.argument(0) ?? '';
  if (mode !== 'enforce' && mode !== 'observe')
    throw new Fault(ERROR_CODE.invalidCommandLine, `'${printable(mode)}' is not one of enforce, observe`);
  return runChange(changes.setMode, { mode }, invocation, context, { document: 'sentinel-mode' });
}

export function undo(invocation: Invocation, context: VerbContext): Promise<number> {
  const node = invocation.argument(0) ?? '';
  const sinceMs = invocation.number('since');
  if (sinceMs === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'say how far back to undo', {
      next: `Add --since, such as --since 2h; \`robonet sentinel explain ${node}\` shows the times.`,
    });
  const input = {
    node,
    sinceMs,
    ...(invocation.flag('unverified') && { includeUnverified: true as const }),
    ...(invocation.flag('keepData') && { keepData: true as const }),
    keepNodes: invocation.flag('keepNodes'),
  };
  return runChange(undoChanges, input, invocation, context, {
    asks: async ({ resolved }) => {
      if (resolved.hasSteps && !invocation.flag('yes')) await confirm(context.signal);
    },
    connect: clientOfOtherMember,
    document: 'sentinel-undone',
    exitCode: (outcome, { resolved }) =>
      outcome === undefined && resolved.preview.failures.length > 0 ? EXIT.failed : undefined,
  });
}

function describeActivity({ kind, count, operator, from, on }: PeerView['activity'][number]): string {
  return `${formatRelative(from, systemClock.wall())}: ${ACTIVITIES[kind].unit}: ${count}${operator === null ? '' : `, for operator ${operator}`} (seen by ${on.join(', ')})`;
}

/**
 * Returns a suggested `sentinel undo` command for a peer's changes, if it made any. Its `--since` covers the latest
 * changes, which may not be the first.
 */
function revertCommand({ name, activity }: PeerView): readonly string[] {
  const latest = activity.findLast(({ kind, operator }) => operator === null && !PER_NODE.has(kind));
  if (latest === undefined) return [];
  const since = `${Math.max(0, Math.ceil((systemClock.wall() - latest.from) / MINUTE)) + 1}m`;
  return [`robonet sentinel undo ${name} --since ${since} --dry-run`];
}

function seen({ finding, messages }: PeerView): string {
  if (finding !== null) return describeFinding(finding);
  if (messages.learningMinutesLeft > 0)
    return `fixed limits only; learning its baseline for ${messages.learningMinutesLeft} more min`;
  return describeFinding({ measure: 'messages', rule: 'statistical', ...messages });
}
