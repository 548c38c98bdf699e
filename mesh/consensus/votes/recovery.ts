/**
 * Vote recovery. An SD card can lose confirmed writes, and a restart forgets the promise behind the leader's lease. So after every start a voter asks the
 * others for their terms and for its own last vote, and does not vote until a quorum, including itself, has answered.
 */
import { type Configuration, quorumOf, type ServerId } from '../config/configuration.ts';

export class VoteRecovery {
  readonly #answered = new Set<ServerId>();
  #floor = 0;
  #done = false;

  /** Whether a quorum has answered. */
  get isDone(): boolean {
    return this.#done;
  }

  /** The highest term that other voters have reported. This server gives no vote in that term or an earlier term. */
  get floor(): number {
    return this.#floor;
  }

  /** Records the term that a voter reported, even after a quorum has answered. */
  take(from: ServerId, term: number): void {
    this.#answered.add(from);
    this.#floor = Math.max(this.#floor, term);
  }

  /**
   * Whether a quorum of distinct voters has answered. `isLate` means that the normal time for answers has passed, so
   * that pending promotions count too.
   */
  check(config: Configuration, self: ServerId, isLate: boolean): boolean {
    if (this.#done) return true;
    if (config.voters.length === 0) return false;
    const lacking = (by: Configuration): number =>
      quorumOf(by) - by.voters.filter((voter) => voter === self || this.#answered.has(voter)).length;
    // A learner can replace the answer of one voter only.
    this.#done = lacking(config) <= 0 || (isLate && lacking(config) === 1 && lacking(foreseen(config, self)) <= 0);
    return this.#done;
  }

  /** Returns the other voters that have not answered the recovery request yet. */
  missing(config: Configuration, self: ServerId, isLate: boolean): readonly ServerId[] {
    return (isLate ? foreseen(config, self) : config).voters.filter(
      (voter) => voter !== self && !this.#answered.has(voter),
    );
  }
}

/** The configuration after pending promotions. A learner may have been promoted while offline, and be needed to elect the leader that would tell it (C-65). */
function foreseen(config: Configuration, self: ServerId): Configuration {
  const promoted = config.learners.filter(({ promote }) => promote).map(({ id }) => id);
  return promoted.includes(self) ? { ...config, voters: [...config.voters, ...promoted], learners: [] } : config;
}
