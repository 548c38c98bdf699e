/** The list of a service's changes, and what a rollback returns to. Pure. */
import type { Author } from '#agent/platform/authority/author.ts';
import type { ChangeAction } from './contract.ts';
import type { ServiceSpec } from './public/spec.ts';
import { SERVICE_LIMITS as LIMITS } from './public/limits.ts';
import type { Plan } from './plan.ts';

export interface Change {
  /** Wall clock of `node`, which made the change. 0 and empty for a definition that an older agent stored. */
  readonly at: number;
  readonly node: string;
  readonly action: ChangeAction;
  /** Null after a stop. */
  readonly spec: ServiceSpec | null;
  readonly author?: Author | undefined;
  /** Only for a stop, which deletes the placement. */
  readonly ended?: Ending | undefined;
}

export interface Ending extends Pick<Plan, 'proven' | 'failed'> {
  /** The id of the replicated volumes that the service left. */
  readonly volumes?: string | undefined;
}

/**
 * Appends a change and thins the list to its limits. A change that the same author followed up goes first,
 * so that one author's many changes do not push out the state before them.
 */
export function withChange(history: readonly Change[], change: Change): readonly Change[] {
  const kept = [...history, change];
  while (
    kept.length > LIMITS.historyEntriesMax ||
    (kept.length > 2 && Buffer.byteLength(JSON.stringify(kept)) > LIMITS.historyBytesMax)
  ) {
    const followedUp = kept.findIndex(
      (each, index) => index < kept.length - 2 && actorOf(each) === actorOf(kept[index + 1]),
    );
    kept.splice(Math.max(0, followedUp), 1);
  }
  return kept;
}

const actorOf = (change: Change | undefined): string | undefined => change?.author?.key ?? change?.node;

/** The last healthy version besides the current one. Without one, the latest of `known` (latest first) that has not failed. */
export function rollbackVersion(
  current: string,
  known: readonly string[],
  { proven, failed }: Pick<Plan, 'proven' | 'failed'>,
): string | undefined {
  const others = known.filter((version) => version !== current);
  return (
    proven.find((version) => others.includes(version)) ??
    (proven.length > 0 ? undefined : others.find((version) => !failed.includes(version)))
  );
}
