/** `node bar`, `node unbar` and `identity settle`: the owner's decisions about stolen or duplicated identities. */
import { clientFor } from '#agent/cli/connection.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { clientOfOtherMember } from '#agent/cli/other-member.ts';
import { dependantsOf, noteDependants } from '#agent/features/cluster/approvals/public/dependants.ts';
import { lossesOfDeparture } from '#agent/features/cluster/members/public/only-copies.ts';
import { noteOnlyCopies } from '#agent/features/cluster/members/public/confirm-removal.ts';
import { removeVote } from '#agent/features/cluster/voters/public/hand-over.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { dryRun } from '#agent/features/cluster/approvals/public/dry-run-output.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { ConflictView, NodeView, StatusView } from '#mesh/node/state/views.ts';

export async function barNode(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const client = await clientOfOtherMember(invocation, context.signal);
  const typed = invocation.argument(0) ?? '';
  const reason = invocation.text('reason') ?? 'banned by the owner';
  // A non-member needs its full AID; a member can be given by name.
  const node = typed.startsWith('rn1')
    ? null
    : findNode(await client.call('status', {}, { signal: context.signal }), typed);
  const what = node === null ? typed : `${node.name} (${node.fingerprint})`;
  // A ban is urgent and can be lifted, so it asks no question.
  const listed = node === null ? undefined : await lossesOfDeparture(client, 'bar', node, context.signal);
  noteOnlyCopies(node?.name ?? typed, listed?.losses ?? [], context);
  const hasVote = node !== null && node.voter && !node.self;
  const dependants = await dependantsOf(client, { node: node?.aid ?? typed, isBan: true }, context);
  if (invocation.flag('dryRun')) noteDependants(dependants, context);
  if (invocation.flag('dryRun'))
    return dryRun(
      client,
      hasVote ? { kind: 'remove-voter', who: node.aid } : { kind: 'bar', who: node?.aid ?? typed, reason },
      context,
      `ban ${what} from the mesh: ${reason}; its connections are closed and every member refuses it until \`robonet node unbar\``,
    );
  if (hasVote) await removeVote(client, node, context);
  const ban = { node: node?.aid ?? typed, reason, ...listed?.acceptance };
  const barred = await approved(client, await client.call('bar', ban), context);
  context.output.document('barred', { node: barred, reason });
  context.output.line(
    `${printable(barred.name)} (${barred.fingerprint}) is banned: ${printable(reason)}. Every member refuses it from now on.`,
  );
  noteDependants(dependants, context);
  context.output.note(`To lift the ban, run \`robonet node unbar ${printable(barred.name)}\`. It restarts at trust 0.`);
  return undefined;
}

export async function unbarNode(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const typed = invocation.argument(0) ?? '';
  if (invocation.flag('dryRun'))
    return dryRun(
      client,
      { kind: 'unbar', who: typed },
      context,
      `lift the ban on ${typed}; it becomes a member again at trust 0`,
    );
  const node = await approved(client, await client.call('unbar', { node: typed }), context);
  context.output.document('unbarred', { node });
  context.output.line(`${printable(node.name)} (${node.fingerprint}) may rejoin; it restarts at trust 0.`);
  return undefined;
}

export async function settleIdentity(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const copy = invocation.text('copy') ?? null;
  const restored = invocation.flag('restored');
  if ((copy === null) === !restored)
    throw new Fault('RN-CLI-001', 'give either --copy to name the copy, or --restored if there is only one machine', {
      next: '`robonet status` names both machines; `robonet identity settle --help` has examples.',
    });
  const status = await client.call('status', {}, { signal: context.signal });
  const node = findNode(status, invocation.argument(0) ?? '');
  const history = historyEffect(status, node);
  if (invocation.flag('dryRun')) {
    const effect =
      copy === null
        ? `mark ${node.name} as restored and unfreeze its trust`
        : `mark ${copy} as the copy of ${node.name}: that machine gives up the identity and requests to join as a new one`;
    return sayWould(context, effect, ...(node.contest === null ? [] : machinesOf(node.contest)), ...history);
  }
  await approved(client, await client.call('settle', { node: node.aid, copy }), context);
  context.output.document('settled', { node: { aid: node.aid, fingerprint: node.fingerprint, name: node.name }, copy });
  if (copy === null) context.output.line(`${printable(node.name)} is marked as restored; its trust can grow again.`);
  else {
    context.output.line(
      `${printable(copy)} is the copy of ${printable(node.name)}. Once reachable, it gives up the identity and requests to join as a new machine.`,
    );
    context.output.note('It then appears in `robonet requests`, where you can approve it.');
  }
  for (const effect of history) context.output.note(effect);
  return undefined;
}

/** Settling the only voter's identity also decides which of the mesh's two histories counts. */
function historyEffect({ mesh }: StatusView, node: NodeView): readonly string[] {
  if (mesh === null || mesh.parting === null || mesh.voters !== 1 || !node.voter) return [];
  const { entry, theirs, differences, with: holder } = mesh.parting;
  const lost = differences.length === 0 ? 'no visible change' : `in that log, ${differences.join(', ')}`;
  return [
    `discard the other mesh log, held by ${holder}, on all nodes: ${String(theirs)} entries starting at entry ${String(entry)} (${lost})`,
  ];
}

function machinesOf(contest: ConflictView): readonly string[] {
  return contest.holders.map(({ boot, address, macs }) => {
    const where = address === null ? '' : ` at ${address}`;
    return `choose between two machines, one of them ${boot}${where}${macs.length === 0 ? '' : ` (${macs.join(', ')})`}`;
  });
}
