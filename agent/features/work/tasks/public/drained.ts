/** What a finished drain means for the owner. */
import type { Holding } from '#agent/platform/workloads/workloads.ts';

/** No backup and no standby has the changes that a failover left on the node. */
export function describeDrained(name: string, held: readonly Pick<Holding, 'kind'>[]): string {
  return held.some(({ kind }) => kind === 'snapshot')
    ? `${name} is drained, but keep it until you have copied or dismissed its unreplicated changes.`
    : `${name} is safe to unplug.`;
}
