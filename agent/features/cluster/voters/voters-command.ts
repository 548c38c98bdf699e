/** `voters`, `voters add` and `voters remove`. */
import { clientFor } from '#agent/cli/connection.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { dryRun } from '#agent/features/cluster/approvals/public/dry-run-output.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { quorumMargin } from '#agent/features/cluster/status/public/quorum-margin.ts';
import { quorumWords } from '#agent/features/cluster/status/public/quorum-text.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';

/** A simple way to make the mesh more fault-tolerant, if there is one. */
function advice({ mesh, nodes }: StatusAnswer): string | null {
  if (mesh === null || mesh.voters > 2 || nodes.length === 1) return null;
  if (nodes.length === 2)
    return 'Two machines cannot fail over safely. Add a third voter, even a laptop (`robonet voters add LAPTOP --witness`), and any one may fail.';
  if (mesh.voters === 2) return 'With two voters, both must be online. Add a third so that one may fail.';
  return 'Verified members (`robonet node verify NODE`) become voters within a minute. Others must earn trust first.';
}

export async function showVoters(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const status = await clientFor(invocation).call('status', {}, { signal });
  const { mesh } = status;
  if (mesh === null) throw new Fault('RN-MESH-005', 'this node belongs to no mesh');
  const voters = status.nodes
    .filter((node) => node.voter)
    .map(({ aid, fingerprint, name, leader, witness, liveness }) => ({
      aid,
      fingerprint,
      name,
      leader,
      witness,
      liveness,
    }));
  output.document('voters', {
    quorum: mesh.quorum,
    term: mesh.term,
    leader: mesh.leader,
    margin: quorumMargin(status) ?? 0,
    voters,
  });
  output.line(mesh.voters === 1 ? quorumWords(status) : `${quorumWords(status)}; ${String(mesh.quorum)} must agree`);
  for (const { name, fingerprint, leader, witness, liveness } of voters)
    output.line(`  ${printable(name)} (${fingerprint}) ${leader ? 'leader' : liveness}${witness ? ', witness' : ''}`);
  const next = advice(status);
  if (next !== null) output.note(next);
  return undefined;
}

export async function addVoter(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const status = await client.call('status', {}, { signal: context.signal });
  const node = findNode(status, invocation.argument(0) ?? '');
  const witness = invocation.flag('witness');
  // The mesh may have chosen it a moment ago.
  if (node.voter && node.witness === witness && (await client.call('policy', {})).voters === status.mesh?.voters) {
    if (invocation.flag('dryRun')) return sayWould(context, `do nothing: ${node.name} is already a voter`);
    context.output.document('voter-added', { node: { aid: node.aid, name: node.name, fingerprint: node.fingerprint } });
    context.output.line(`${printable(node.name)} is already a voter.`);
    return undefined;
  }
  if (invocation.flag('dryRun'))
    return dryRun(
      client,
      { kind: 'add-voter', who: node.aid, witness },
      context,
      `make ${node.name} (${node.fingerprint}) a voter once it has caught up with the log`,
    );
  const voter = await approved(client, await client.call('add-voter', { node: node.aid, witness }), context);
  context.output.document('voter-added', { node: voter });
  context.output.line(
    `${printable(voter.name)} (${voter.fingerprint}) is copying the log and becomes a voter once it has kept up for 10 s${witness ? '; it leads only if no other voter can' : ''}.`,
  );
  const voters = (status.mesh?.voters ?? 0) + 1;
  if (voters === 2) context.output.note('With two voters, both must be online. Add a third so that one may fail.');
  return undefined;
}

export async function removeVoter(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const node = findNode(await client.call('status', {}, { signal: context.signal }), invocation.argument(0) ?? '');
  if (invocation.flag('dryRun'))
    return dryRun(
      client,
      { kind: 'remove-voter', who: node.aid },
      context,
      `remove the vote of ${node.name} (${node.fingerprint}); it stays a member`,
    );
  const voter = await approved(client, await client.call('remove-voter', { node: node.aid }), context);
  context.output.document('voter-removed', { node: voter });
  context.output.line(
    `${printable(voter.name)} (${voter.fingerprint}) is no longer a voter. It stays a member and will not be promoted automatically.`,
  );
  return undefined;
}
