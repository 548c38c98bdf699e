/** The transactions that set and remove the mark of a remote device. Pure. */
import { remoteNodeKey, unmarkedNodeKey } from '#mesh/admission/remote.ts';
import type { Write } from '#mesh/store/types.ts';

/** The skill that every agent announces if it enforces the restrictions of remote devices. */
export const REMOTE_SKILL = 'remote-devices';

/** Returns the store writes that mark or unmark a node as a remote device. Their keys include the feature's prefix. */
export function markWrites(node: string, remote: boolean): readonly Extract<Write<true>, { key: string }>[] {
  return [
    { kind: 'put', key: remote ? remoteNodeKey(node) : unmarkedNodeKey(node), value: true },
    { kind: 'delete', key: remote ? unmarkedNodeKey(node) : remoteNodeKey(node) },
  ];
}

/** Removes the `members/` prefix from a store key, as the feature's own store names it. */
export const ownKey = (key: string): string => key.slice('members/'.length);
