/** `voters repair` and `voters follow`: recovery from a lost quorum. Both show a plan that the user must confirm. */
import { confirmed } from '#agent/cli/confirm.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable, renderPairs } from '#core/terminal/table.ts';
import type { FollowPlan, RepairPlan } from '#mesh/node/state/repair-views.ts';
import * as changes from './public/repair-changes.ts';

export function repairQuorum(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  return runChange(changes.repairQuorum, { reason: invocation.text('reason') ?? '' }, invocation, context, {
    document: 'quorum-repair',
    dryRunDocument: ({ resolved }) => ['quorum-repair', resolved],
    planLines: ({ steps, resolved }) => [`plan ${resolved.id}: ${steps.join('; ')}`, ...repairLines(resolved)],
    asks: ({ resolved }) => confirmed('repair', resolved.id, invocation, context),
  });
}

function repairLines({
  why,
  heir,
  lost,
  survivors,
  silent,
  entries,
  undecided,
  stopped,
}: RepairPlan): readonly string[] {
  const newest = survivors[0]?.name ?? heir;
  return pairs([
    ['why', why],
    ['lost', lost.join(', ')],
    ...survivors.map(
      (one) =>
        ['survivor', `${one.name}${one.voter ? ' (voter)' : ''}: ${one.entries} entries, term ${one.term}`] as const,
    ),
    ['no answer', silent.join(', ')],
    [
      'newest log',
      newest === heir
        ? `${heir}, this node`
        : `${newest}, NOT this node: run the repair there, or follow it if it is already repaired; otherwise its newer entries are lost`,
    ],
    [
      'stays',
      `the mesh, its members, settings and trust; ${entries} entries${undecided === 0 ? '' : `, ${undecided} of them not known to be committed`}`,
    ],
    ['may be lost', `anything committed after entry ${entries}: admissions, bans, settings`],
    ...stopped.map((what) => ['stopped', what] as const),
    [
      'warning',
      lost.length === 0
        ? ''
        : 'if the other voters are only partitioned, they keep committing, and one side must later discard its changes',
    ],
  ]);
}

export async function followLog(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const client = clientFor(invocation);
  const node = invocation.argument(0) ?? '';
  const status = await client.call('status', {}, { signal: context.signal });
  const { self } = findNode(status, node);
  const isAwaited = self && status.mesh?.repairs.some(({ kind }) => kind === 'unfollowed') === true;
  if (isAwaited || (await client.remote()) !== undefined) return letOthersFollow(node, invocation, context);
  return runChange(changes.followLog, { node }, invocation, context, {
    document: 'log-followed',
    dryRunDocument: ({ resolved }) => ['log-followed', resolved.plan],
    planLines: ({ steps, resolved: { plan } }) => [`plan ${plan.id}: ${steps.join('; ')}`, ...followLines(plan)],
    asks: ({ resolved }) => confirmed('follow', resolved.plan.id, invocation, context),
  });
}

function letOthersFollow(node: string, invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  return runChange(changes.letOthersFollow, { node }, invocation, context, {
    document: 'log-followed',
    dryRunDocument: ({ resolved: { followers } }) => [
      'log-followed',
      { ...followers[0].plan, nodes: followers.map(({ name }) => name) },
    ],
    planLines: ({ steps, skipped = [], resolved: { followers } }) => [
      ...followers.flatMap(({ plan }, index) => [`plan ${plan.id}: ${steps[index] ?? ''}`, ...followLines(plan)]),
      ...skipped,
    ],
    asks: ({ resolved }) => confirmed('follow', resolved.followers[0].plan.id, invocation, context),
  });
}

function followLines({ repair, voters, entries, differences, hasQuorum }: FollowPlan): readonly string[] {
  return pairs([
    [
      'repair',
      repair === null ? 'none' : `${repair.id.slice(0, 8)}, signed by ${repair.heir}, ${formatTimestamp(repair.at)}`,
    ],
    ['reason', repair?.reason ?? ''],
    ['verified', `${entries} entries`],
    ['voters', `${voters.join(', ')}: these voters will control this machine`],
    ['changes', differences.join(', ') || 'no change to members, invitations or admission'],
    [
      'warning',
      hasQuorum ? "this node's current voters are still reachable: follow only a repair that you made yourself" : '',
    ],
  ]);
}

/** Renders key-value lines, and omits those with an empty value. */
function pairs(lines: readonly (readonly [string, string])[]): readonly string[] {
  return renderPairs(
    lines.flatMap(([key, text]) => (text === '' ? [] : [[key, printable(text)] as const])),
    '  ',
  );
}
