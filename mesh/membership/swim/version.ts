/**
 * Orders updates about a member: by its HCTH incarnation, then by its refutation counter. Only the member itself raises
 * either number.
 */
import { SWIM_LIMITS as LIMITS } from './limits.ts';

/** The version of an update about a member. */
export interface Version {
  /** The member's HCTH incarnation, or a higher number if gossip has named one. */
  readonly incarnation: number;
  /** The number of refutations that the member has made in this incarnation. */
  readonly counter: number;
}

/** The version of a member that has not been heard. */
export const VERSION_NONE: Version = { incarnation: 0, counter: 0 };

/** Returns a negative number if `a` is older than `b`, a positive number if it is newer, and 0 if they are equal. */
export function compareVersions(a: Version, b: Version): number {
  return a.incarnation === b.incarnation ? a.counter - b.counter : a.incarnation - b.incarnation;
}

/** Whether a third party's increase from `known` to `told` is accepted (M-14). */
export function isPlausibleRise(known: Version, told: Version): boolean {
  const sameRun = told.incarnation === known.incarnation;
  const incarnationMax = known.incarnation === 0 ? LIMITS.incarnationMax : known.incarnation + LIMITS.riseMax;
  return told.incarnation <= incarnationMax && told.counter - (sameRun ? known.counter : 0) <= LIMITS.riseMax;
}

/** The version with which a member refutes an update. */
export function versionAbove(said: Version): Version {
  return { incarnation: said.incarnation, counter: said.counter + 1 };
}
