/** The list of a service's changes, and what a rollback returns to. Pure. */
import type { Author } from '#agent/platform/authority/author.ts';
import type { ChangeAction } from '../public/schemas.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { haveSameValues } from '../public/values.ts';
import { isSameButForRestart, versionOf } from '../public/versions.ts';
import type { Plan } from '../placement/plan.ts';

export interface Change {
  /**
   * The wall-clock time of the change on `node`, which made it. For a definition that an older agent stored, this is 0
   * and `node` is empty.
   */
  readonly at: number;
  readonly node: string;
  readonly action: ChangeAction;
  /** The definition after the change, or null after a stop. */
  readonly spec: ServiceSpec | null;
  readonly author?: Author | undefined;
  /** Who supplied the values of `spec`, as `actorOf` names them. Absent if that is the author, and empty for nobody. */
  readonly supplier?: string | undefined;
  /**
   * The outcomes of the service's versions, and the id of its volumes. Set only for a stop, which deletes the placement
   * that held them.
   */
  readonly ended?: Ending | undefined;
}

export interface Ending extends Pick<Plan, 'proven' | 'failed'> {
  /** The id of the replicated volumes that the service left. */
  readonly volumes?: string | undefined;
}

/**
 * Appends a change and trims the history to its limits. A change that the same author followed with another is dropped
 * first, so that one author's many changes do not evict the state before them. Among those, failed updates, restarts
 * and changes of scale are dropped before the versions that a rollback can return to.
 */
export function withChange(
  history: readonly Change[],
  change: Change,
  failed: readonly string[] = [],
  serviceCount = 1,
): readonly Change[] {
  const bytesMax = Math.min(LIMITS.historyBytesMax, LIMITS.allHistoriesBytesMax / serviceCount);
  const kept = [...history, change];
  const isFollowedUp = (each: Change, index: number): boolean =>
    index < kept.length - 2 && authorOf(each) === authorOf(kept[index + 1]);
  const isMinor = ({ spec }: Change, index: number): boolean =>
    spec !== null && (failed.includes(versionOf(spec)) || isRepeatedBy(spec, kept.slice(index + 1), failed));
  while (
    kept.length > LIMITS.historyEntriesMax ||
    (kept.length > 2 && Buffer.byteLength(JSON.stringify(kept)) > bytesMax)
  ) {
    const earlierHalf = kept.slice(0, Math.ceil(kept.length / 2));
    const minor = earlierHalf.findIndex((each, index) => isFollowedUp(each, index) && isMinor(each, index));
    kept.splice(minor >= 0 ? minor : Math.max(0, kept.findIndex(isFollowedUp)), 1);
  }
  return kept;
}

/** Whether the next change only restarts or scales `spec`, and did not fail. */
function isRepeatedBy(spec: ServiceSpec, [next]: readonly Change[], failed: readonly string[]): boolean {
  if (next?.spec == null || failed.includes(versionOf(next.spec))) return false;
  return isSameButForRestart(next.spec, spec);
}

/**
 * Returns the sources to keep: the latest sources, the latest sources of versions that have not failed, and the sources
 * of the `needed` versions.
 */
export function keptSources<Source extends { readonly version: string }>(
  oldestFirst: readonly Source[],
  needed: readonly string[],
  failed: readonly string[],
): Source[] {
  const unfailed = oldestFirst.filter(({ version }) => !failed.includes(version));
  const latest = [...oldestFirst.slice(-LIMITS.sourcesMax), ...unfailed.slice(-LIMITS.sourcesMax)];
  return oldestFirst.filter((source) => latest.includes(source) || needed.includes(source.version));
}

const authorOf = (change: Change | undefined): string | undefined => change?.author?.key ?? change?.node;

/** Returns the key of an operator, the identity of a node that acts without a key, or else the empty string. */
export const actorOf = ({ kind, key, node }: Pick<Author, 'kind' | 'key' | 'node'>): string =>
  key ?? (kind === 'node' ? node : '');

/**
 * Returns who first deployed the values and files of this definition. Whoever later restarts or rolls back the app
 * becomes its author, but does not know them. Undefined if the history lacks them.
 */
export function supplierOf(history: readonly Change[], spec: ServiceSpec): string | undefined {
  const first = history.find((change) => change.spec !== null && haveSameValues(change.spec, spec));
  return first && (first.supplier ?? (first.author === undefined ? '' : actorOf(first.author)));
}

/**
 * Returns the version that a rollback returns to: the last healthy version other than `current`. If that may have been
 * forgotten, returns the first version of `known` (latest first) that has not failed.
 */
export function rollbackVersion(
  current: string,
  known: readonly string[],
  { proven, failed }: Pick<Plan, 'proven' | 'failed'>,
): string | undefined {
  // Restarts are versions too, so a full list may have forgotten a healthy version.
  const knowsAllHealthy = proven.length > 0 && proven.length < LIMITS.outcomesMax;
  const others = known.filter((version) => version !== current);
  return (
    proven.find((version) => others.includes(version)) ??
    (knowsAllHealthy ? undefined : others.find((version) => !failed.includes(version)))
  );
}
