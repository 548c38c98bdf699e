/** For dry runs: the refusals that admission commands would get from the leader, worked out from this node's status. */
import type { AgentClient } from '#agent/api/client.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { parseFingerprint } from '#mesh/hcth/identity-text.ts';
import type { StatusView } from '#mesh/node/state/views.ts';

const INVITATION_PREFIX_MIN = 4;

export async function checkWritable(client: AgentClient, { signal }: VerbContext): Promise<StatusView> {
  const status = await client.call('status', {}, { signal });
  const { mesh, nodes } = status;
  if (mesh === null) throw new Fault('RN-MESH-005', 'this node belongs to no mesh');
  const online = nodes.filter(({ voter, liveness }) => voter && liveness === 'up').length;
  if (online < mesh.quorum)
    throw new Fault('RN-MESH-019', `read-only: ${online} of ${mesh.voters}, need ${mesh.quorum}`);
  return status;
}

export async function checkInvitation(client: AgentClient, typed: string, context: VerbContext): Promise<void> {
  await checkWritable(client, context);
  const prefix = typed.trim().toLowerCase();
  const matches = (await client.call('invitations', {}, { signal: context.signal })).filter(({ tokenId }) =>
    tokenId.startsWith(prefix),
  );
  if (prefix.length < INVITATION_PREFIX_MIN || matches.length !== 1)
    throw new Fault('RN-MESH-033', `"${printable(typed)}" matches no invitation, or more than one`);
}

/** `approve` also confirms a suspended member. */
export function checkWaiting({ requests, nodes }: StatusView, typed: string, approves: boolean): void {
  const waiting = [...requests, ...nodes.filter(({ role }) => approves && role === 'quarantine')];
  if (!waiting.some(({ fingerprint }) => fingerprint === parseFingerprint(typed)))
    throw new Fault('RN-MESH-018', `no machine with the fingerprint ${printable(typed)} is waiting for approval`);
}
