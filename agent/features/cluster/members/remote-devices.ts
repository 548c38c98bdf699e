/** Sets and removes the mark of a remote device, and reports what keeps its restrictions from being enforced. */
import type { Principal } from '#agent/platform/contract/principal.ts';
import { ownAppsOf } from '#agent/platform/definitions/node-apps.ts';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { onlyCopiesAmong } from '#agent/platform/workloads/holdings.ts';
import { type Advice, adviceOf, advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { DataLoss } from '#core/errors/loss.ts';
import { pendingInvitationKey, remoteInvitationKey } from '#mesh/admission/remote.ts';
import type { Invitation, InviteOptions, NodeView } from '#mesh/node/state/views.ts';
import { errors } from './public/errors.ts';
import { holdingsOfNode } from './public/node-losses.ts';
import { markWrites, ownKey } from './public/remote-mark.ts';
import { ENCRYPTION_VERSION } from '#mesh/encryption/envelope.ts';

interface Change {
  readonly node: string;
  readonly remote: boolean;
  readonly dryRun?: boolean | undefined;
}

const UNENCRYPTED: Problem = {
  code: 'REMOTE_UNENCRYPTED',
  severity: 'notice',
  scope: 'mesh',
  text: "remote devices can read other nodes' commands and apps, and the addresses of alert receivers",
  ...advise`${inTerminal('Run `robonet update --everywhere`.')} A day after the last node is updated, and once every remote device is online, the mesh starts to encrypt what you enter.`,
};

/**
 * Requests that a node be marked or unmarked as a remote device. Returns the ID of the request to approve, or null for
 * a dry run or if nothing changes.
 */
export async function setRemote(
  platform: Platform,
  { node, remote, dryRun }: Change,
  by: Principal,
): Promise<string | null> {
  const { members, store } = platform;
  const member = members.find(node);
  if (isRemote(member) === remote) return null;
  if (remote && member.voter)
    throw new Fault(ERROR_CODE.membershipChangeImpossible, `${member.name} is a voter`, {
      next: inTerminal(`Run \`robonet node remote ${member.name}\`, which first hands over its vote and its data.`),
    });
  if (dryRun === true) return null;
  const writes = markWrites(member.aid, remote).map((write) => ({ ...write, key: ownKey(write.key) }));
  return (await store.as(by).requestApproval({ writes }, '')).request;
}

/**
 * Creates an invitation for remote devices. The invitation is blocked before anybody sees it, and only the approval of
 * its remote mark lifts the block.
 */
export async function inviteRemote(platform: Platform, options: InviteOptions, by: Principal): Promise<Invitation> {
  const { node, store } = platform;
  if (options.role !== 'member')
    throw new Fault(errors.cannotBeRemoteDevice, `a remote device cannot have the role ${options.role}`, {
      next: 'Leave out the role.',
    });
  const invitation = await node.invite(options);
  const pending = ownKey(pendingInvitationKey(invitation.tokenId));
  await store.put(pending, true);
  const writes = [
    { kind: 'put', key: ownKey(remoteInvitationKey(invitation.tokenId)), value: true },
    { kind: 'delete', key: pending },
  ] as const;
  return { ...invitation, request: (await store.as(by).requestApproval({ writes }, '')).request };
}

/**
 * Returns the data that making the node a remote device would lose: what only that node has, except the data of the
 * apps that it keeps.
 */
export async function lossesOfMark(
  platform: Platform,
  { node, remote }: Change,
  signal: AbortSignal,
): Promise<readonly DataLoss[]> {
  const member = platform.members.find(node);
  if (!remote || isRemote(member)) return [];
  const own = (await ownAppsOf(platform, member)).map(({ name }) => name);
  const holdings = await holdingsOfNode(platform, member.aid, { signal });
  // The volumes `APP@NODE` of a global app are always the node's own.
  const others = holdings.filter(({ kind, name }) => kind === 'objects' || !(name.includes('@') || own.includes(name)));
  return onlyCopiesAmong(others, member.aid);
}

export function remoteProblems({ members, node: self }: Platform): readonly Problem[] {
  const devices = members.list().filter(isRemote);
  if (devices.length === 0) return [];
  const problemOf = ({ name }: NodeView, text: string, next: Advice | string): Problem => ({
    code: 'REMOTE_UNRESTRICTED',
    severity: 'critical',
    scope: 'mesh',
    subject: name,
    text,
    ...adviceOf(next),
  });
  const voters = devices.filter(({ voter }) => voter);
  const isEncrypted = (self.ownStatus().mesh?.version ?? 1) >= ENCRYPTION_VERSION;
  return [
    ...(isEncrypted ? [] : [UNENCRYPTED]),
    ...voters.map((node) =>
      problemOf(
        node,
        `the remote device ${node.name} is a voter`,
        inTerminal(`Run \`robonet voters remove ${node.name}\`.`),
      ),
    ),
  ];
}
