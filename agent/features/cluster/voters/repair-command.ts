/** `voters repair` and `voters follow`: recovery from a lost quorum. Both show a plan that the user must confirm. */
import { confirmed } from '#agent/cli/confirm.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { runChange, type TerminalOptions } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Plan } from '#agent/platform/changes/change.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable, renderPairs } from '#core/terminal/table.ts';
import type { FollowPlan, RepairPlan } from '#mesh/node/state/repair-views.ts';
import * as changes from './public/repair-changes.ts';

interface Follower {
  readonly plan: FollowPlan;
}

/** Returns the options that print each plan with its ID, and that ask the user to confirm the ID of the first. */
function confirmedById<Resolved>(
  word: string,
  plansOf: (resolved: Resolved) => readonly { readonly id: string; readonly lines: readonly string[] }[],
): Pick<TerminalOptions<Resolved, unknown>, 'asks' | 'planId' | 'printPlan'> {
  const planId = ({ resolved }: Plan<Resolved>): string => plansOf(resolved)[0]?.id ?? '';
  const printPlan = ({ resolved }: Plan<Resolved>, { output }: VerbContext): void =>
    output.line(...plansOf(resolved).flatMap(({ id, lines }) => [`plan ${id}:`, ...lines]));
  return {
    planId,
    printPlan,
    asks(plan, invocation, context) {
      printPlan(plan, context);
      return confirmed(word, planId(plan), invocation, context);
    },
  };
}

export function repairQuorum(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  return runChange(changes.repairQuorum, { reason: invocation.text('reason') ?? '' }, invocation, context, {
    document: 'quorum-repair',
    ...confirmedById('repair', (repair: RepairPlan) => [{ id: repair.id, lines: repairLines(repair) }]),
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
    ...confirmedById('follow', ({ plan }: Follower) => [{ id: plan.id, lines: followLines(plan) }]),
  });
}

function letOthersFollow(node: string, invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  return runChange(changes.letOthersFollow, { node }, invocation, context, {
    document: 'log-followed',
    ...confirmedById('follow', ({ followers }: { readonly followers: readonly Follower[] }) =>
      followers.map(({ plan }) => ({ id: plan.id, lines: followLines(plan) })),
    ),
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
