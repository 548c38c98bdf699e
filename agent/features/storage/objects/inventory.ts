/** What happens to stored files, which include the apps' images, when a node is taken out. */
import {
  type Consequence,
  isPermanent,
  type NodeChange,
  unknownConsequence,
} from '#agent/platform/health/consequence.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { StorageNode, Unlocked } from './engine/storage-node.ts';
import { mayHaveOnlyCopy, awaitAudit, holdingsOn } from './only-copies.ts';
import { dependantItems, holdingItem, type Item } from '#agent/platform/inventory/item.ts';
import type { Outlook } from '#agent/platform/inventory/outlook.ts';
import type { Platform } from '#agent/platform/feature.ts';

/** The kind and name under which a node's holdings list its stored files. */
const FILES = { kind: 'objects', name: 'store' };
const WHAT = 'stored files and app images';

/** `storage` is undefined while the file store is not in use. */
export async function storeInventory(
  platform: Platform,
  storage: StorageNode | undefined,
  outlook: Outlook,
): Promise<readonly Item[]> {
  if (storage === undefined) return [];
  const key = dependantItems(outlook, ({ node = '', becomesRemote = false }) => {
    const next = becomesRemote
      ? 'The node deletes that key, and new data gets a new one: save `robonet store key` again. A card may keep deleted data, and the old key still opens the earlier files and backups, so use a new card if that matters. For later backups, run `robonet backup key --rotate`.'
      : 'The node can still read the data stored so far, if it gets a copy. New data gets a new key, which `robonet store key` prints. Your recovery key still opens the backups.';
    return storage.contacts.keyHolders().has(node)
      ? [{ what: "the node's copy of the store's key", ends: false, next }]
      : [];
  });
  const outages = outlook.outages.filter(({ change }) => change !== 'readdress');
  const lists = outages.map(async ({ node, change }): Promise<readonly Item[]> => {
    const store = storage.unlocked;
    if (store === undefined) {
      const text = `the node that was asked lacks the store's key, so it cannot say which ${WHAT} are only on ${node.name}`;
      return [unknownConsequence('objects', text, 'Run `robonet store status` on a verified node.')];
    }
    if (outlook.isLasting) await awaitAudit(platform, store, node.aid);
    const alsoOff = outages.flatMap((other) => (other.node === node ? [] : [other.node.aid]));
    return [
      ...fileConsequences(store, node, change, alsoOff),
      ...keyConsequences(store, node, change),
      ...holdingsOn(store, node.aid).map(holdingItem),
    ];
  });
  return [...(await Promise.all(lists)).flat(), ...key];
}

function fileConsequences(
  store: Unlocked,
  node: NodeView,
  change: NodeChange,
  alsoOff: readonly string[],
): readonly Consequence[] {
  const storing = store.env.members().filter(({ isGateway }) => !isGateway);
  if (!storing.some(({ id }) => id === node.aid)) return [];
  const hasOtherNode = store.cluster.reachable().some(({ id, isGateway }) => id !== node.aid && !isGateway);
  // A drain ends only when the other nodes have the files.
  const isCopiedFirst = change === 'drain' && hasOtherNode;
  if (!isCopiedFirst && mayHaveOnlyCopy(store, node.aid)) {
    const text = `some ${WHAT} have no known copy on another node than ${node.name}`;
    return [{ ...FILES, impact: isPermanent(change) ? 'loses' : 'stops', text, next: 'See `robonet store status`.' }];
  }
  if (storing.some(({ id }) => alsoOff.includes(id))) {
    const text = `${WHAT} whose copies are all on the nodes that go off cannot be read until one of those returns`;
    return [{ ...FILES, impact: 'degrades', text }];
  }
  if (change !== 'stop' && store.env.members().length === 2)
    return [{ ...FILES, impact: 'degrades', text: `${WHAT} keep only one copy, because no node remains for a second` }];
  const until = change === 'stop' ? `${node.name} returns` : 'another node has received one';
  return [{ ...FILES, impact: 'degrades', text: `some ${WHAT} have one copy fewer until ${until}` }];
}

function keyConsequences({ env, cluster }: Unlocked, node: NodeView, change: NodeChange): readonly Consequence[] {
  const holders = env.members().filter(({ id }) => cluster.peer(id).report?.hasKey === true);
  // A node that has not reported since this agent started may have the key, but this node then has it too.
  const isOnlyHolder = node.self && holders.every(({ id }) => id === node.aid);
  if (!isPermanent(change) || !isOnlyHolder) return [];
  const text = `no other node is known to have the key of the ${WHAT}`;
  const next = 'Save it with `robonet store key`, or run `robonet node verify NODE` for a node that you trust.';
  return [{ kind: 'key', name: 'store', impact: 'loses', text, next }];
}
