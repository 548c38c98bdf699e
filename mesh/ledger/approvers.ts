/**
 * The voters that may approve high-risk commands: those whose vote was itself approved. The Raft configuration is not enough, because a dishonest leader could
 * remove all other voters from it.
 */
import type { AidText } from '#mesh/hcth/identity-text.ts';

export interface Approvers {
  readonly heard: ReadonlySet<AidText>;
  /** Members whose vote was approved, including those still catching up. */
  readonly granted: ReadonlySet<AidText>;
  /** The members of `granted` that are witnesses, which lead only if no other voter can. */
  readonly witnesses: ReadonlySet<AidText>;
  /** Members whose vote a user removed. They are not selected again automatically. */
  readonly declined: ReadonlySet<AidText>;
}

/** A configuration's voters, and its learners that will be promoted. */
export interface VotersNamed {
  readonly voters: readonly AidText[];
  readonly promoted: readonly AidText[];
}

/** The initial approvers: the founders. */
export function firstApprovers(founders: readonly AidText[]): Approvers {
  return { heard: new Set(founders), granted: new Set(founders), witnesses: new Set(), declined: new Set() };
}

/** Applies a Raft configuration. A sole approver may add voters alone; removing one always needs approval. */
export function followVoters(approvers: Approvers, { voters, promoted }: VotersNamed): Approvers {
  const granted =
    approvers.heard.size > 1 ? approvers.granted : new Set([...approvers.granted, ...voters, ...promoted]);
  return {
    ...approvers,
    heard: new Set([...approvers.heard, ...voters.filter((voter) => granted.has(voter))]),
    granted,
  };
}

/**
 * Records that these members were approved as voters. Those that are already Raft voters may approve commands at once.
 */
export function grantApprovers(
  approvers: Approvers,
  names: readonly AidText[],
  voters: readonly AidText[],
  witness: boolean,
): Approvers {
  const granted = new Set([...approvers.granted, ...names]);
  const others = without(approvers.witnesses, names);
  return {
    heard: new Set([...approvers.heard, ...voters.filter((voter) => granted.has(voter))]),
    granted,
    witnesses: witness ? new Set([...others, ...names]) : others,
    declined: without(approvers.declined, names),
  };
}

/** Removes approvers, after an approved removal or the end of their membership. */
export function silence(approvers: Approvers, names: readonly AidText[], declined = false): Approvers {
  const others = without(approvers.declined, names);
  return {
    heard: without(approvers.heard, names),
    granted: without(approvers.granted, names),
    witnesses: without(approvers.witnesses, names),
    declined: declined ? new Set([...others, ...names]) : others,
  };
}

/** The members that may vouch for a snapshot (C-30). Future voters count only if there are several approvers; a sole approver decides alone. */
export function vouchersOf({ heard, granted }: Approvers): readonly AidText[] {
  return [...(heard.size > 1 ? granted : heard)];
}

function without(set: ReadonlySet<AidText>, names: readonly AidText[]): ReadonlySet<AidText> {
  return new Set([...set].filter((name) => !names.includes(name)));
}
