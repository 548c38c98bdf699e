/**
 * The store keys that mark a member as a remote device. They are ordinary approved keys, so older agents replicate them
 * too.
 */
import { hex } from '#core/bytes/bytes.ts';
import type { Member } from './registry.ts';

export const REMOTE_KEYS = 'members/approved/remote/';

export const remoteNodeKey = (aid: string): string => `${REMOTE_KEYS}nodes/${aid}`;
/** Returns the store key that marks every machine that joins with this invitation as a remote device. */
export const remoteInvitationKey = (tokenId: string): string => `${REMOTE_KEYS}invitations/${tokenId}`;
/** Returns the store key that exempts one machine from being marked as remote by its invitation. */
export const unmarkedNodeKey = (aid: string): string => `${REMOTE_KEYS}unmarked/${aid}`;
/** Returns the store key that blocks an invitation for remote devices until its mark is approved. */
export const pendingInvitationKey = (tokenId: string): string => `members/trusted/pending-invitations/${tokenId}`;

export function isMarkedRemote({ text, way }: Member, store: { get(key: string): object | undefined }): boolean {
  if (store.get(remoteNodeKey(text)) !== undefined) return true;
  if (way.kind !== 'token' || store.get(remoteInvitationKey(hex(way.tokenId))) === undefined) return false;
  return store.get(unmarkedNodeKey(text)) === undefined;
}
