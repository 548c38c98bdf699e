/**
 * The approval quorum: M = ⌊(N + c)/2⌋ + 1 of N voters, of which c may be cloned or dishonest. Any two quorums share an honest voter. A setting can raise a
 * command's quorum, or lower it to a majority.
 */

/** The default number of cloned or dishonest voters tolerated: none up to three voters, then one. */
export function liarsTolerated(voters: number): number {
  return voters <= 3 ? 0 : 1;
}

/**
 * Returns the number of approvals that tolerates `liars` dishonest voters. Returns null if there are too few voters for
 * that, or fewer than two.
 */
export function approvalsNeeded(voters: number, liars = liarsTolerated(voters)): number | null {
  const needed = Math.floor((voters + liars) / 2) + 1;
  return voters < 2 || needed > voters ? null : needed;
}

/** The valid range of a quorum setting: a majority to all. */
export function quorumRange(voters: number): { readonly least: number; readonly most: number } {
  return { least: Math.floor(voters / 2) + 1, most: voters };
}

/** Why a setting is invalid, with the valid range; undefined if it is valid. */
export function quorumSettingFault(quorum: number, voters: number): string | undefined {
  const { least, most } = quorumRange(voters);
  if (Number.isInteger(quorum) && quorum >= least && quorum <= most) return undefined;
  return `a quorum of ${quorum} is out of range: with ${voters} voters it can be ${least === most ? `only ${most}` : `${least} to ${most}`}`;
}

/** A command's current quorum. The setting is clamped between a majority and all of the current voters. Null with a single voter. */
export function approvalsFor(setting: number | undefined, voters: number): number | null {
  if (voters < 2) return null;
  if (setting === undefined) return approvalsNeeded(voters);
  const { least, most } = quorumRange(voters);
  return Math.min(most, Math.max(least, setting));
}
