/** Messages about a drained node and its stored data. */
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { formatBytes } from '#core/terminal/size.ts';

/**
 * Returns the message for a finished drain. It advises keeping the node if a failover left changes on it that no backup
 * and no standby has.
 */
export function describeDrained(name: string, held: readonly Pick<Holding, 'kind'>[]): string {
  return held.some(({ kind }) => kind === 'snapshot')
    ? `${name} is drained, but keep it until you have copied or dismissed its unreplicated changes.`
    : `${name} is safe to unplug.`;
}

/** Returns one phrase for each reason why the object store still needs a draining node. */
export function storedWords(
  stored: { readonly bytes: number; readonly hasRecords: boolean; readonly hasKey: boolean } | undefined,
): readonly string[] {
  if (stored === undefined) return [];
  return [
    ...(stored.bytes > 0 ? [`${formatBytes(stored.bytes)} of stored data has not moved to other nodes yet`] : []),
    ...(stored.hasRecords ? ["too few other nodes have the store's index"] : []),
    ...(stored.hasKey ? ["no other reachable node has the store's key"] : []),
  ];
}
