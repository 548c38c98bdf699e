/** `robonet voters`. */
import { clientFor } from '#agent/cli/connection.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { quorumMargin } from '#agent/features/cluster/status/public/quorum-margin.ts';
import { quorumWords } from '#agent/features/cluster/status/public/quorum-text.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';

/** A simple way to make the mesh more fault-tolerant, if there is one. */
function advice({ mesh, nodes }: StatusAnswer): string | null {
  if (mesh === null || mesh.voters > 2 || nodes.length === 1) return null;
  const others = nodes.filter(({ voter }) => !voter);
  if (others.length > 0 && others.every(({ capabilities }) => capabilities?.class === 'edge'))
    return 'Edge nodes do not vote. With three servers, any one may fail.';
  if (nodes.length === 2)
    return 'Two machines cannot fail over safely. Add a third voter, even a laptop (`robonet voters add LAPTOP --witness`), and any one may fail.';
  if (mesh.voters === 2) return 'With two voters, both must be online. Add a third so that one may fail.';
  return 'Verified members (`robonet node verify NODE`) become voters within a minute. Others must earn trust first.';
}

export async function showVoters(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const status = await clientFor(invocation).call('status', {}, { signal });
  const { mesh } = status;
  if (mesh === null) throw new Fault(ERROR_CODE.notInMesh, 'this node belongs to no mesh');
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
