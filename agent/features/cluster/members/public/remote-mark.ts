/** The transactions that set and remove the mark of a remote device. Pure. */
import { remoteNodeKey, unmarkedNodeKey } from '#mesh/admission/remote.ts';
import type { Write } from '#mesh/store/types.ts';

/** Every agent announces this skill. The previous release marks no remote device while a member lacks it. */
export const REMOTE_SKILL = 'remote-devices';

/** The kind under which a backup lists the nodes that are remote devices. */
export const REMOTE_DEVICE = 'remote device';

/** Returns the store writes that mark or unmark a node as a remote device. Their keys include the feature's prefix. */
export function markWrites(node: string, remote: boolean): readonly Extract<Write<true>, { key: string }>[] {
  return [
    { kind: 'put', key: remote ? remoteNodeKey(node) : unmarkedNodeKey(node), value: true },
    { kind: 'delete', key: remote ? unmarkedNodeKey(node) : remoteNodeKey(node) },
  ];
}

/** Whether a write is the part of a marking that deletes the record of an earlier `node remote --undo`. */
export function accompaniesMark(write: Write<unknown>, writes: readonly Write<unknown>[]): boolean {
  if (write.kind !== 'delete' || !write.key.startsWith(unmarkedNodeKey(''))) return false;
  const mark = remoteNodeKey(write.key.slice(unmarkedNodeKey('').length));
  return writes.some((each) => each.kind === 'put' && each.key === mark);
}

/** Removes the `members/` prefix from a store key, as the feature's own store names it. */
export const ownKey = (key: string): string => key.slice('members/'.length);
