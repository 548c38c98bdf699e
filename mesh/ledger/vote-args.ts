/** The arguments of the orders that add and remove voters: one RMP byte. */

/**
 * Encodes the argument of `voter-add` or `voter-remove`. `isSpecial` means a witness when adding, and a permanent
 * removal by a user when removing.
 */
export function writeVoteArgs(isSpecial: boolean): Uint8Array {
  return Uint8Array.of(isSpecial ? 0xc3 : 0xc0);
}

/**
 * Whether the argument of `voter-add` or `voter-remove` selects the special case: a witness when adding, a permanent
 * removal when removing.
 */
export function isSpecialVote(args: Uint8Array): boolean {
  return args.length === 1 && args[0] === 0xc3;
}
