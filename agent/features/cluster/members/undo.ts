import { revertReport, type RevertReport, type RevertRequest } from '#agent/platform/contract/revert.ts';
import type { Platform } from '#agent/platform/feature.ts';

/**
 * Revokes the open invitations that were made on a node, also an operator's, because the node has seen them. The
 * machines that it admitted are only named, because the log does not say whether the owner asked for them.
 */
export async function revertAdmissions(node: Platform['node'], request: RevertRequest): Promise<RevertReport> {
  const all = await node.invitations();
  const { invitations, members } = node.credentials.admittedThrough(request.node, request.since);
  const open = all.filter(({ tokenId, standing }) => standing === 'open' && invitations.includes(tokenId));
  if (!request.dryRun) for (const { tokenId } of open) await node.revokeInvitation(tokenId);
  return revertReport(
    'invitations',
    open.map(({ tokenId, label }) => ({ name: label ?? tokenId, action: 'revoke it' })),
    members.map((name) => ({
      name,
      reason: `it joined through that node; if it is not yours, run \`robonet node bar ${name} --reason unknown\``,
    })),
  );
}
