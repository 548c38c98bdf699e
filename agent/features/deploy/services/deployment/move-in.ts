/** The checks of an app that moves in from Docker (docs/internals/deployments.md#moving-in). */
import { ifUnsupported } from '#agent/platform/calls/older-agents.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { inTerminal } from '#core/errors/advice.ts';
import type { Fault } from '#core/errors/fault.ts';
import { HOUR } from '#core/time/time.ts';
import { usesWebPort } from '../cluster/endpoints.ts';
import { isSelected } from '../cluster/nodes.ts';
import { preferredNodes, withoutSecret } from '../cluster/rank-nodes.ts';
import { hasServer } from '../placement/edge-nodes.ts';
import { moveAgainAdvice, usesNodeAddress } from '../public/addresses.ts';
import { imagesOf } from '../public/containers.ts';
import { refused } from '../public/errors.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isPrivileged, portsOf, versionOf } from '../public/versions.ts';
import type { Definition } from '../records/records.ts';
import type { Draft } from './draft.ts';

/** Several large images take an hour on a slow card. */
const LOAD_MS_MAX = 6 * HOUR;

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

/** Has the app's node load the images during the preparation, so that the outage does not depend on their size. */
function planLoading({ name, moveIn, parts, acting, newSecret, steps }: Draft, spec: ServiceSpec): void {
  if (moveIn?.isPreparation !== true || spec.replicas === 0) return;
  const able = preferredNodes(parts, name, withoutSecret(spec, newSecret?.name));
  const holder = parts.volumes.holderOf(name, spec)?.node;
  const node = parts.nodes.find(holder ?? able.find((each) => each === moveIn.node) ?? able[0] ?? '');
  // A remote device may fetch only the images of a stored app.
  if (node === undefined || isRemote(node)) return;
  steps.push(async ({ signal, report }) => {
    report(`loading the images on ${node.name}`);
    const input = { digests: [...new Set(imagesOf(spec))] };
    await acting.rpc
      .call(node.aid, 'images.load', input, { signal, timeoutMs: LOAD_MS_MAX })
      .catch(ifUnsupported(null));
  });
}

/**
 * Names the images that a member without a key has copied from Docker, when an admin's change first protects their app.
 * The admin must confirm if they would get more than the data that they have already.
 */
export async function noteCopiedImages(
  { name, by, parts, current, effects, imports }: Draft,
  spec: ServiceSpec,
): Promise<void> {
  const { permissions, platform } = parts;
  if (current === undefined || permissions.isProtected(name) || !permissions.protects(name, spec, by)) return;
  const images = await platform.use('images');
  const running = imagesOf(current);
  const pins = new Map(Object.values(spec.containers ?? {}).map(({ image, pin }) => [image, pin?.digest ?? '']));
  for (const [image, digest] of pins) {
    const pusher = running.includes(digest) ? images.pusherOf(image, digest) : undefined;
    if (pusher === undefined) continue;
    const level = isPrivileged(spec) || imports.length > 0 ? 'confirm' : 'notice';
    const text = `${name} keeps its image ${image}, which ${pusher} stored without an admin's key.`;
    effects.push({ kind: 'pushed-image', level, subject: image, text });
  }
}

/** Throws if the app is in the mesh already, has changed since its preparation, or would lose its address unasked. Plans the loading of its images. */
export function checkMoveIn(draft: Draft, spec: ServiceSpec, stored: Definition | undefined): void {
  const { name, moveIn, parts, newSecret } = draft;
  if (moveIn === undefined) return;
  if (stored !== undefined && stored.movingIn === undefined)
    throw refused(`${name} is in the mesh already`, inTerminal('To update it, leave out --from-docker.'));
  const isPrepared = stored !== undefined && versionOf(stored.spec) === versionOf(spec);
  const isApproved = isPrepared && (usesWebPort(name, stored.spec) || !usesWebPort(name, spec));
  if (moveIn.isPreparation !== true && !isApproved)
    throw refused(`the files of ${name} have changed since its move was prepared`, 'Run the command again.');
  planLoading(draft, spec);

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
