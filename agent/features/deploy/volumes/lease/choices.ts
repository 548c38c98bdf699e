/** The rules for whether a standby may take over. Pure. */
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { Snapshot } from '../public/snapshot-id.ts';

export interface StandbyCopy {
  readonly node: string;
  readonly newest: Snapshot | undefined;
  /**
   * The time since the holder of this epoch last had the same contents as this copy. Null if the standby does not know.
   */
  readonly ageMs: number | null;
  readonly windowMs?: number | undefined;
}

/** Whether the copy is recent enough for its standby to take over automatically. */
export function isRecent({ ageMs, windowMs = LIMITS.roundMs }: Pick<StandbyCopy, 'ageMs' | 'windowMs'>): boolean {
  return ageMs !== null && ageMs <= LIMITS.takeoverAgeMsMax + windowMs - LIMITS.roundMs;
}

/**
 * Whether the reachable voters keep a quorum without any one of the nodes that have the volumes. If not, a lease gains
 * nothing when the holder fails, or stops the service when a standby does.
 */
export function canFailOver(nodes: readonly string[], reachableVoters: readonly string[], quorum: number): boolean {
  return nodes.every((node) => reachableVoters.filter((voter) => voter !== node).length >= quorum);
}
