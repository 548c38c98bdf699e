import type { MeshNode } from '#mesh/driver/mesh-node.ts';

/** The key that holds the id of the file store's encryption key. Its presence shows that the store exists. */
export const KEY_RECORD = 'trusted/key';

/** Whether anything has been written to the mesh's file store. The check does not load the feature. */
export function isStoreInUse({ store }: Pick<MeshNode, 'store'>): boolean {
  return store.local.get(`objects/${KEY_RECORD}`) !== undefined;
}
