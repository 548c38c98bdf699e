/**
 * The newest signed vote of every voter, as far as it was told here: what a voter that restarted is answered with, and
 * where a voter that voted twice is found (C-20, C-21). Bounded by the number of voters; kept in memory only, because the
 * term of every vote that counted is on the disk of the candidate that counted it.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { ServerId } from '../config/configuration.ts';
import type { SignedVote } from './signed-vote.ts';

export class VoteBook {
  readonly #newest = new Map<ServerId, SignedVote>();

  /** Keep it if it is the newest. Two of one term and one life for two candidates: both are returned. */
  take(vote: SignedVote): readonly [SignedVote, SignedVote] | undefined {
    const known = this.#newest.get(vote.voter);
    if (known === undefined || vote.term > known.term) this.#newest.set(vote.voter, vote);
    if (known === undefined || known.term !== vote.term || known.candidate === vote.candidate) return undefined;
    return known.incarnation === vote.incarnation && bytesEqual(known.nonce, vote.nonce) ? [known, vote] : undefined;
  }

  of(voter: ServerId): SignedVote | undefined {
    return this.#newest.get(voter);
  }

  /** Forget those that no longer vote. */
  keep(voters: readonly ServerId[]): void {
    for (const voter of this.#newest.keys()) if (!voters.includes(voter)) this.#newest.delete(voter);
  }
}
