import { unsignedAdmissions } from './public/unsigned-admissions.ts';
import { revertReport, type RevertReport, type RevertRequest } from '#agent/platform/contract/revert.ts';
import type { Platform } from '#agent/platform/feature.ts';

/**
 * Revokes the open invitations that were made on a node, including an operator's, because the node has seen them. The
 * report names the machines that joined through the node, and lists for a ban those that came without an operator key.
 */
export async function revertAdmissions(platform: Platform, request: RevertRequest): Promise<RevertReport> {
  const { node, workloads } = platform;
  const all = await node.invitations();
  const { invitations, members } = node.credentials.admittedThrough(request.node, request.since);
  const open = all.filter(({ tokenId, standing }) => standing === 'open' && invitations.includes(tokenId));
  if (!request.dryRun) for (const { tokenId } of open) await node.revokeInvitation(tokenId);

  const unsigned = unsignedAdmissions(platform, request.node);
  const bans: NonNullable<RevertReport['bans']> = [];
  const held = new Map<string, string>();
  for (const { aid, name, invitation = aid } of members) {
    const isUnsigned = unsigned.has(aid) || unsigned.has(invitation);
    if (!isUnsigned || aid === platform.members.self().aid) continue;
    const holdings = await workloads.holdings(aid);
    if (holdings.length === 0) bans.push({ aid, name });
    else held.set(name, `, but ${holdings.map(({ text }) => text).join(', and ')}`);
  }
  const verified = platform.members.list().filter(({ aid }) => (unsigned.get(aid) ?? -1) >= request.since);
  const report = revertReport(
    'invitations',
    open.map(({ tokenId, label }) => ({ name: label ?? tokenId, action: 'revoke it' })),
    Array.from(new Set([...members, ...verified].map(({ name }) => name)), (name) => ({
      name,
      reason: `it joined through that node${held.get(name) ?? ''}; if it is not yours, run \`robonet node bar ${name} --reason unknown\``,
    })),
  );
  return { ...report, ...(bans.length > 0 && { bans }) };
}
