/** The checks of an app that moves in from Docker (docs/internals/deployments.md#moving-in). */
import { isRemote } from '#agent/platform/peers/remote.ts';
import { inTerminal } from '#core/errors/advice.ts';
import type { Fault } from '#core/errors/fault.ts';
import { usesWebPort } from '../cluster/endpoints.ts';
import { isSelected } from '../cluster/nodes.ts';
import { withoutSecret } from '../cluster/rank-nodes.ts';
import { hasServer } from '../placement/edge-nodes.ts';
import { moveAgainAdvice, usesNodeAddress } from '../public/addresses.ts';
import { refused } from '../public/errors.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { portsOf, versionOf } from '../public/versions.ts';
import type { Definition } from '../records/records.ts';
import type { Draft } from './draft.ts';

export const unfinishedMove = (name: string): Fault =>
  refused(
    `${name} has not finished moving in from Docker, so it may lack data`,
    `If the command that moves it has ended, ${moveAgainAdvice(name)}`,
  );

/** Returns Docker's node if an app runs there only when it is named, as on an edge node or a remote device. */
export function nodeToName({ moveIn, parts }: Draft, { on }: ServiceSpec): readonly string[] {
  const node = parts.nodes.find(moveIn?.node ?? '');
  if (node === undefined || on.length > 0) return [];
  const isSpared = node.capabilities?.class === 'edge' && hasServer(parts.platform.members.list());
  return isSpared || isRemote(node) ? [node.aid] : [];
}

/** Throws if the app is in the mesh already, has changed since its preparation, or would lose its address unasked. */
export function checkMoveIn(draft: Draft, spec: ServiceSpec, stored: Definition | undefined): void {
  const { name, moveIn, parts, newSecret } = draft;
  if (moveIn === undefined) return;
  if (stored !== undefined && stored.movingIn === undefined)
    throw refused(`${name} is in the mesh already`, inTerminal('To update it, leave out --from-docker.'));
  const isPrepared = stored !== undefined && versionOf(stored.spec) === versionOf(spec);
  const isApproved = isPrepared && (usesWebPort(name, stored.spec) || !usesWebPort(name, spec));
  if (moveIn.isPreparation !== true && !isApproved)
    throw refused(`the files of ${name} have changed since its move was prepared`, 'Run the command again.');

  const node = parts.nodes.find(moveIn.node ?? '');
  const hasClients = spec.publish?.address === undefined && (usesNodeAddress(spec) || portsOf(spec).length > 0);
  if (node === undefined || !isSelected(node, spec) || !hasClients) return;
  const obstacles = parts.nodes.obstacles(node, name, withoutSecret(spec, newSecret?.name));
  if (obstacles.length > 0)
    throw refused(
      `clients reach ${name} at the address of ${node.name}, which cannot run it: ${obstacles.join(', ')}`,
      inTerminal('Remove that cause, or choose another node with --on and tell the clients.'),
    );
}
