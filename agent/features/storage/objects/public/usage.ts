import type { MeshNode } from '#mesh/driver/mesh-node.ts';

/** The id of the store's key, and the only thing that the store keeps in the Raft log. */
export const KEY_RECORD = 'trusted/key';

/** False until the first write. It loads nothing. */
export function isStoreInUse({ store }: Pick<MeshNode, 'store'>): boolean {
  return store.local.get(`objects/${KEY_RECORD}`) !== undefined;
}
