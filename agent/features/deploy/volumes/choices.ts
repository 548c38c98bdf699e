/** Which nodes keep a copy, and which one takes over. Pure. */
import { VOLUME_LIMITS as LIMITS } from './limits.ts';
import type { VolumeSet } from './records.ts';
import { compareSnapshots, type Snapshot } from './snapshots.ts';

export interface StandbyChoice {
  readonly count: number;
  /** The current standbys that may stay, and those of them that give way to any candidate. */
  readonly current: readonly string[];
  readonly absent: readonly string[];
  /** Other nodes that can take a copy now, the best first. */
  readonly candidates: readonly string[];
  /** The target of a move, which needs a copy whatever the count. */
  readonly target: string | undefined;
}

export function chooseStandbys({ count, current, absent, candidates, target }: StandbyChoice): readonly string[] {
  const ranked = new Set([...current.filter((node) => !absent.includes(node)), ...candidates, ...absent]);
  return [...new Set([...[...ranked].slice(0, count), ...(target === undefined ? [] : [target])])].sort();
}

export interface StandbyCopy {
  readonly node: string;
  readonly newest: Snapshot | undefined;
  /** Since the holder of this epoch last had the same contents. Null if the standby does not know. */
  readonly ageMs: number | null;
  readonly windowMs?: number | undefined;
}

/** Whether the copy may take over by itself. */
export function isRecent({ ageMs, windowMs = LIMITS.roundMs }: Pick<StandbyCopy, 'ageMs' | 'windowMs'>): boolean {
  return ageMs !== null && ageMs <= LIMITS.takeoverAgeMsMax + windowMs - LIMITS.roundMs;
}

/** Undefined if the service must wait for its holder or for its owner's decision. `copies` are those that can run it. */
export function chooseSuccessor(set: VolumeSet, copies: readonly StandbyCopy[]): string | undefined {
  if (set.isPinned || set.isPaused) return undefined;
  const recent = copies.flatMap(({ node, newest, ...age }) =>
    newest !== undefined && isRecent(age) && set.standbys.includes(node) ? [{ node, newest }] : [],
  );
  return recent.sort((a, b) => compareSnapshots(b.newest, a.newest) || (a.node < b.node ? -1 : 1))[0]?.node;
}

/**
 * Whether the reachable voters keep a quorum without any one of the nodes that have the volumes. If not, a lease gains
 * nothing when the holder fails, or stops the service when a standby does.
 */
export function canFailOver(nodes: readonly string[], reachableVoters: readonly string[], quorum: number): boolean {
  return nodes.every((node) => reachableVoters.filter((voter) => voter !== node).length >= quorum);
}
