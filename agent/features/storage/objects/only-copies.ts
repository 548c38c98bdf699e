/** Whether the store would lose files with a node. The audit counts copies by version and not by node, so this errs towards yes. */
import type { Platform } from '#agent/platform/feature.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import type { Unlocked } from './engine/storage-node.ts';

const AUDIT_WAIT_MS = 2_000;
const POLL_MS = 100;

const isNodeDraining = (store: Unlocked, node: string): boolean =>
  store.cluster.reachable().some((each) => each.id === node && each.isDraining);

/** Waits briefly until the copies are counted. A draining node waits for stored files by its own count. */
export async function awaitAudit({ clock }: Platform, store: Unlocked, node: string): Promise<void> {
  if (isNodeDraining(store, node)) return;
  for (let waitedMs = 0; !store.repair.isCounted && waitedMs < AUDIT_WAIT_MS; waitedMs += POLL_MS)
    await clock.sleep(POLL_MS);
}

export function holdingsOn(store: Unlocked, node: string): readonly Holding[] {
  const isDraining = isNodeDraining(store, node);
  const offline = store.cluster.unreachable().flatMap((each) => (each.isDraining ? [] : [each.name]));
  const isOnlyCopy = mayHaveOnlyCopy(store, node);
  const leavesFewer = isDraining && offline.length > 0 && (store.cluster.peer(node).report?.usedBytes ?? 0) > 0;
  if (!isOnlyCopy && !leavesFewer) return [];
  const text = isOnlyCopy
    ? 'some stored files have no known copy on another node'
    : `without it, stored files have fewer copies until ${offline.join(' or ')} returns`;
  const next = 'Run `robonet store status`.';
  const isProvisional = isOnlyCopy && !store.repair.isCounted;
  // A drain waits for stored files by its own count.
  return [{ kind: 'objects', name: 'store', text, blocks: false, next, ...(isProvisional && { isProvisional }) }];
}

export function mayHaveOnlyCopy({ cluster, catalog, repair, env }: Unlocked, node: string): boolean {
  if (!env.members().some(({ id }) => id === node)) return false;
  const reachable = cluster.reachable();
  const isReachable = reachable.some(({ id }) => id === node);
  if (isReachable && reachable.length === 1) return catalog.totals().objects > 0;
  if (cluster.peer(node).report?.usedBytes === 0) return false;
  const { single, unavailable } = repair.shortfall();
  return !repair.isCounted || (isReachable ? single : unavailable) > 0;
}
