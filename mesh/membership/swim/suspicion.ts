/** The duration of a suspicion: long while only one member holds it, and shorter with each independent confirmation (Lifeguard §IV-B). */
import type { Millis } from '#core/time/time.ts';
import { SWIM_LIMITS as LIMITS } from './limits.ts';

/** The evidence against a member. */
export interface Case {
  /** The number of other members that confirm the suspicion. */
  readonly others: number;
  /** This node's own evidence: none, silence, or a broken connection whose redial was refused. */
  readonly own: 'nothing' | 'silent' | 'refused';
  readonly unstable: boolean;
}

/** log(c + 1) / log(K + 1) for c confirmations of K = 3, in thousandths. A table keeps it deterministic. */
const SHORTENED_THOUSANDTHS: readonly number[] = [0, 500, 792, 1_000];

/** Returns the bit length of `members`, which is about log2 of the mesh size. */
export function doublings(members: number): number {
  return 32 - Math.clz32(members);
}

/**
 * Returns how long a suspicion lasts before the member is declared down.
 * @param members the number of members in the mesh
 */
export function suspicionMs(of: Case, members: number): Millis {
  const accusers = of.others + (of.own === 'nothing' ? 0 : 1);
  const least = Math.max(LIMITS.suspicionMsMin, LIMITS.suspicionMsPerDoubling * doublings(members));
  const most = least * LIMITS.suspicionSpread;
  const confirmations = Math.min(LIMITS.confirmationsMax, Math.max(0, accusers - 1));
  const shortened = Math.round(most - ((most - least) * (SHORTENED_THOUSANDTHS[confirmations] ?? 1_000)) / 1_000);
  const span = of.own === 'refused' && accusers >= LIMITS.accusersMin ? LIMITS.refusedMs : shortened;
  return span * (of.unstable ? LIMITS.unstablePatience : 1);
}

/** Whether the evidence justifies a suspicion. One third-party accusation does not (M-7). */
export function isSuspicious(of: Pick<Case, 'others' | 'own'>): boolean {
  return of.own !== 'nothing' || of.others >= LIMITS.accusersMin;
}
