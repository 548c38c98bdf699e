/**
 * Checks that let a plan predict, from this node's status, the refusals that an admission command would get from the
 * leader.
 */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { parseFingerprint } from '#mesh/hcth/identity-text.ts';
import type { StatusView } from '#mesh/node/state/views.ts';

const INVITATION_PREFIX_MIN = 4;

export async function checkWritable(api: ApiCaller): Promise<StatusView> {
  const status = await api.call('status', {});
  const { mesh, nodes } = status;
  if (mesh === null) throw new Fault(ERROR_CODE.notInMesh, 'this node belongs to no mesh');
  const online = nodes.filter(({ voter, liveness }) => voter && liveness === 'up').length;
  if (online < mesh.quorum)
    throw new Fault(ERROR_CODE.noQuorum, `read-only: ${online} of ${mesh.voters}, need ${mesh.quorum}`);
  return status;
}

export async function checkInvitation(api: ApiCaller, typed: string): Promise<void> {
  await checkWritable(api);
  const prefix = typed.trim().toLowerCase();
  const matches = (await api.call('invitations', {})).filter(({ tokenId }) => tokenId.startsWith(prefix));
  if (prefix.length < INVITATION_PREFIX_MIN || matches.length !== 1)
    throw new Fault(ERROR_CODE.invitationNotFound, `"${printable(typed)}" matches no invitation, or more than one`);
}

/**
 * Throws unless a machine with this fingerprint is waiting. If `approves` is set, a suspended member counts too,
 * because `approve` also confirms such a member.
 */
export function checkWaiting({ requests, nodes }: StatusView, typed: string, approves: boolean): void {
  const waiting = [...requests, ...nodes.filter(({ role }) => approves && role === 'quarantine')];
  if (!waiting.some(({ fingerprint }) => fingerprint === parseFingerprint(typed)))
    throw new Fault(
      ERROR_CODE.noMachineWithFingerprint,
      `no machine with the fingerprint ${printable(typed)} is waiting for approval`,
    );
}
