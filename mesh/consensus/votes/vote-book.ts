/**
 * The latest signed vote seen from each voter, used to answer a restarted voter and to detect double votes (C-20, C-21). It is kept only in memory, because a
 * candidate persists the term of every vote that it counts.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { ServerId } from '../config/configuration.ts';
import type { SignedVote } from './signed-vote.ts';

export class VoteBook {
  readonly #newest = new Map<ServerId, SignedVote>();

  /** Stores the vote if it is the latest. Returns both votes if they are for different candidates in one term and incarnation. */
  take(vote: SignedVote): readonly [SignedVote, SignedVote] | undefined {
    const known = this.#newest.get(vote.voter);
    if (known === undefined || vote.term > known.term) this.#newest.set(vote.voter, vote);
    if (known === undefined || known.term !== vote.term || known.candidate === vote.candidate) return undefined;
    return known.incarnation === vote.incarnation && bytesEqual(known.nonce, vote.nonce) ? [known, vote] : undefined;
  }

  of(voter: ServerId): SignedVote | undefined {
    return this.#newest.get(voter);
  }

  /** Drops the stored votes of servers that are not in `voters`. */
  keep(voters: readonly ServerId[]): void {
    for (const voter of this.#newest.keys()) if (!voters.includes(voter)) this.#newest.delete(voter);
  }
}
