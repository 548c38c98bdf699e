/** The mark of a remote device. It is a set of approved store keys, so agents that do not know it still replicate it. */
import { hex } from '#core/bytes/bytes.ts';
import type { Member } from './registry.ts';

export const REMOTE_KEYS = 'members/approved/remote/';

export const remoteNodeKey = (aid: string): string => `${REMOTE_KEYS}nodes/${aid}`;
/** Marks every machine that joins with the invitation. */
export const remoteInvitationKey = (tokenId: string): string => `${REMOTE_KEYS}invitations/${tokenId}`;
/** Exempts one machine from its invitation's mark. */
export const unmarkedNodeKey = (aid: string): string => `${REMOTE_KEYS}unmarked/${aid}`;
/** The invitation's mark is not approved yet, so it admits nobody. */
export const pendingInvitationKey = (tokenId: string): string => `members/trusted/pending-invitations/${tokenId}`;

export function isMarkedRemote({ text, way }: Member, store: { get(key: string): object | undefined }): boolean {
  if (store.get(remoteNodeKey(text)) !== undefined) return true;
  if (way.kind !== 'token' || store.get(remoteInvitationKey(hex(way.tokenId))) === undefined) return false;
  return store.get(unmarkedNodeKey(text)) === undefined;
}
