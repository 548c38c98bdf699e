/** The list of a service's changes, and what a rollback or an undo returns to. Pure. */
import type { Author } from '#agent/platform/author.ts';
import type { ChangeAction, ServiceSpec } from './contract.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import type { Plan } from './plan.ts';

export interface Change {
  /** Wall clock of `node`, which made the change. 0 and empty for a definition that an older agent stored. */
  readonly at: number;
  readonly node: string;
  readonly action: ChangeAction;
  /** Null after a stop. */
  readonly spec: ServiceSpec | null;
  readonly author?: Author | undefined;
}

/**
 * Appends a change and thins the list to its limits. A change that the same author followed up goes first,
 * so that one author's many changes do not push out the state before them.
 */
export function withChange(history: readonly Change[], change: Change): readonly Change[] {
  const kept = [...history, change];
  while (kept.length > LIMITS.historyEntriesMax || (kept.length > 2 && Buffer.byteLength(JSON.stringify(kept)) > LIMITS.historyBytesMax)) {
    const followedUp = kept.findIndex((each, index) => index < kept.length - 2 && actorOf(each) === actorOf(kept[index + 1]));
    kept.splice(Math.max(0, followedUp), 1);
  }
  return kept;
}

const actorOf = (change: Change | undefined): string | undefined => change?.author?.key ?? change?.node;

/** The last healthy version besides the current one. Without one, the latest of `known` (latest first) that has not failed. */
export function rollbackVersion(current: string, known: readonly string[], { proven, failed }: Pick<Plan, 'proven' | 'failed'>): string | undefined {
  const others = known.filter((version) => version !== current);
  return proven.find((version) => others.includes(version)) ?? (proven.length > 0 ? undefined : others.find((version) => !failed.includes(version)));
}

type Reversal =
  | { readonly kind: 'untouched' }
  | { readonly kind: 'impossible'; readonly why: string }
  /** Null if the service did not exist. */
  | { readonly kind: 'revert'; readonly spec: ServiceSpec | null };

/** The state before a node's changes since a time. What an operator signed, or another node changed later, stays. */
export function reversalOf(history: readonly Change[], node: string, since: number): Reversal {
  const isSuspect = (change: Change): boolean => change.node === node && change.at >= since && change.author?.key === undefined && change.action !== 'undone';
  if (!history.some(isSuspect)) return { kind: 'untouched' };
  const last = history.findLastIndex((change) => !isSuspect(change));
  if (last === history.length - 1)
    return history[last]?.action === 'undone' ? { kind: 'untouched' } : { kind: 'impossible', why: 'somebody else has changed it since' };
  if (last < 0 && history[0]?.action !== 'created') return { kind: 'impossible', why: 'its history does not reach back that far' };
  return { kind: 'revert', spec: history[last]?.spec ?? null };
}
