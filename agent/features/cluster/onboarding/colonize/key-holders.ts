/**
 * Records which nodes may know the role's SSH key, and so the key line. Once one of them has been removed, somebody else
 * may have its disk, and the line no longer proves that a machine is the owner's.
 */
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { type Assignment, candidatesOf } from '../public/assignment.ts';

/** Each candidate copies the others' lists into its own, so that no removal takes the only record with it. */
const holdersRecord = z.object({ publicKey: z.string(), nodes: z.array(z.string()) });

const recordKey = (node: string): string => `nodes/${node}/key-holders`;

function recordedBy({ store }: Platform, node: string, { publicKey }: Assignment): readonly string[] {
  const record = holdersRecord.safeParse(store.local.get(recordKey(node))?.value).data;
  return record?.publicKey === publicKey ? record.nodes : [];
}

/** Returns the identities of the nodes that may know the role's present key. */
export function keyHoldersOf(platform: Platform, role: Assignment): readonly string[] {
  const candidates = candidatesOf(role, platform.members.list()).map(({ aid }) => aid);
  const recorded = candidates.flatMap((aid) => recordedBy(platform, aid, role));
  return [...new Set([role.origin, role.node, ...candidates, ...recorded])];
}

/** Brings this node's record up to date. It must be a candidate of the role. */
export async function recordKeyHolders(platform: Platform, role: Assignment): Promise<void> {
  const { aid } = platform.members.self();
  const nodes = keyHoldersOf(platform, role);
  if (nodes.length === recordedBy(platform, aid, role).length) return;
  await platform.store.put(recordKey(aid), { publicKey: role.publicKey, nodes });
}

/** Returns why the key line no longer proves anything, or undefined while it does. */
export function exposureOf(platform: Platform, role: Assignment): string | undefined {
  const { node, members } = platform;
  for (const aid of keyHoldersOf(platform, role)) {
    if (node.credentials.removal(aid) !== undefined)
      return `${node.credentials.findRemoved(aid)?.name ?? 'a node'} knew the key line, and is no longer a member`;
    const member = members.get(aid);
    if (member !== undefined && isRemote(member)) return `${member.name} knew the key line, and is now a remote device`;
  }
  return undefined;
}
