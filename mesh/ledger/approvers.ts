/**
 * Who has a say in high-risk commands: the voters of the log whose vote was itself approved. The log's configuration alone
 * does not decide it, because a leader writes that; else one that lies would vote everybody else out and be the majority.
 */
import type { AidText } from '#mesh/hcth/identity-text.ts';

/** A value, replaced and never changed. */
export interface Approvers {
  readonly heard: ReadonlySet<AidText>;
  /** Whom the mesh has given a vote, whether or not it has caught up with the log and votes already. */
  readonly granted: ReadonlySet<AidText>;
  /** Of these, who is to vote and not to lead. */
  readonly witnesses: ReadonlySet<AidText>;
  /** Whom a person has taken the vote from: the mesh does not choose them again by itself. */
  readonly declined: ReadonlySet<AidText>;
}

/** Of a configuration: who votes, and who will once it has caught up. */
export interface VotersNamed {
  readonly voters: readonly AidText[];
  readonly promoted: readonly AidText[];
}

/** The founders'. */
export function firstApprovers(founders: readonly AidText[]): Approvers {
  return { heard: new Set(founders), granted: new Set(founders), witnesses: new Set(), declined: new Set() };
}

/** An entry of the log names its voters. One voice alone decides who gets another; nobody loses his without approval. */
export function followVoters(approvers: Approvers, { voters, promoted }: VotersNamed): Approvers {
  const granted = approvers.heard.size > 1 ? approvers.granted : new Set([...approvers.granted, ...voters, ...promoted]);
  return { ...approvers, heard: new Set([...approvers.heard, ...voters.filter((voter) => granted.has(voter))]), granted };
}

/** The mesh has approved that these get a vote; who votes already is heard from now on. */
export function grantApprovers(approvers: Approvers, names: readonly AidText[], voters: readonly AidText[], witness: boolean): Approvers {
  const granted = new Set([...approvers.granted, ...names]);
  const others = without(approvers.witnesses, names);
  return {
    heard: new Set([...approvers.heard, ...voters.filter((voter) => granted.has(voter))]),
    granted,
    witnesses: witness ? new Set([...others, ...names]) : others,
    declined: without(approvers.declined, names),
  };
}

/** The mesh has approved that these lose theirs, or they are members no longer. */
export function silence(approvers: Approvers, names: readonly AidText[], declined = false): Approvers {
  const others = without(approvers.declined, names);
  return {
    heard: without(approvers.heard, names),
    granted: without(approvers.granted, names),
    witnesses: without(approvers.witnesses, names),
    declined: declined ? new Set([...others, ...names]) : others,
  };
}

/** Whose word can vouch for a snapshot (C-30). Who is yet to vote counts beside several voices; beside one it has signed nothing, and that one decides alone. */
export function vouchersOf({ heard, granted }: Approvers): readonly AidText[] {
  return [...(heard.size > 1 ? granted : heard)];
}

function without(set: ReadonlySet<AidText>, names: readonly AidText[]): ReadonlySet<AidText> {
  return new Set([...set].filter((name) => !names.includes(name)));
}
