/** The transactions that set and remove the mark of a remote device. Pure. */
import { remoteNodeKey, unmarkedNodeKey } from '#mesh/admission/remote.ts';
import type { Write } from '#mesh/store/types.ts';

/** Announced by every agent that enforces the mark. */
export const REMOTE_SKILL = 'remote-devices';

/** With whole keys. */
export function markWrites(node: string, remote: boolean): readonly Extract<Write<true>, { key: string }>[] {
  return [
    { kind: 'put', key: remote ? remoteNodeKey(node) : unmarkedNodeKey(node), value: true },
    { kind: 'delete', key: remote ? unmarkedNodeKey(node) : remoteNodeKey(node) },
  ];
}

/** As the feature's own store names a key. */
export const ownKey = (key: string): string => key.slice('members/'.length);
