/** Replaces the key for new data when a node that had it is removed from the mesh. */
import { randomBytes } from 'node:crypto';
import type { Platform } from '#agent/platform/feature.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { errors } from './public/errors.ts';
import type { StorageNode } from './engine/storage-node.ts';
import { KEY_BYTES, StoreKey } from './public/store-key.ts';
import { type StoreKeys } from './store-keys.ts';

/** Whether a node that has been removed, or is now a remote device, had this key. */
export function isExposed({ node: mesh, members }: Platform, node: StorageNode, keys: StoreKeys, id: string): boolean {
  // Every holder has the first key, although an earlier release may have recorded no key ids for it.
  return [...node.contacts.keyHolders()].some(
    ([aid, ids]) =>
      (id === keys.id || ids.includes(id)) &&
      (mesh.credentials.removal(aid) !== undefined || isRemote(members.get(aid))),
  );
}

export class KeyRotation {
  readonly #platform: Platform;
  /** A key that was made but could not be published yet. */
  #pending: StoreKey | undefined;

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /**
   * Rotates the key for new data, if that is due and this is the first reachable node with the key. Throws while the
   * rotation has to wait.
   */
  async step(node: StorageNode, keys: StoreKeys): Promise<void> {
    const { rpc, node: mesh } = this.#platform;
    const { unlocked } = node;
    if (
      unlocked === undefined ||
      unlocked.keys.lacksKeys ||
      !isExposed(this.#platform, node, keys, unlocked.keys.active.id)
    )
      return;
    const { env, cluster, replicator } = unlocked;
    const holders = cluster.reachable().filter(({ isTrusted, report }) => isTrusted && report.hasKey);
    // A gateway does not know which other gateways had the key, so nobody relies on one.
    if (holders.some(({ id, isGateway }) => !isGateway && id < env.self)) return;
    const waiting = (text: string, next: string): Fault =>
      new Fault(errors.fileStoreKeyMissing, `a removed node still has the key for new data; ${text}`, { next });
    const trusted = env.members().filter(({ isTrusted }) => isTrusted);
    this.#pending ??= new StoreKey(randomBytes(KEY_BYTES));
    const key = this.#pending;
    keys.save(key);
    await node.unlock(unlocked.keys);
    await Promise.all(
      holders.map(
        async ({ id }) => id === env.self || rpc.call(id, 'objects.join', { key: key.id }).catch(ignoreFault),
      ),
    );
    await replicator.copyAll();
    const copies = cluster.reachable().filter(({ report }) => report.keys.includes(key.id)).length;
    if (copies < Math.min(2, trusted.length))
      throw waiting('a second node must hold the new key first', 'Start the nodes that are offline.');
    const isPublished = await keys.publish(key.id);
    this.#pending = undefined;
    const text =
      'the store uses a new key for new data, because a node that had the old one was removed or marked as remote; save the output of `robonet store key` again';
    if (isPublished) mesh.record({ code: 'OBJECT_KEY_ROTATED', severity: 'warning', text });
  }
}
