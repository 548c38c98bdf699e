/**
 * What a voter has to ask before it votes again. A card can lose what it confirmed, and a restart has
 * forgotten the promise to the running lease: so after every start the others are asked which terms they know and which
 * vote of ours they hold, and nothing is promised before a quorum, ourselves included, has spoken.
 */
import { type Configuration, quorumOf, type ServerId } from '../config/configuration.ts';

export class VoteRecovery {
  readonly #answered = new Set<ServerId>();
  #floor = 0;
  #done = false;

  /** Whether enough was heard. */
  get isDone(): boolean {
    return this.#done;
  }

  /** No vote is given in terms up to this one. */
  get floor(): number {
    return this.#floor;
  }

  /** One answer; also one that comes when there were enough already. */
  take(from: ServerId, term: number): void {
    this.#answered.add(from);
    this.#floor = Math.max(this.#floor, term);
  }

  /** Whether the answers amount to a quorum now. Only voters count, and never twice; `isLate` where they have had their time to answer. */
  check(config: Configuration, self: ServerId, isLate: boolean): boolean {
    if (this.#done) return true;
    if (config.voters.length === 0) return false;
    const lacking = (by: Configuration): number => quorumOf(by) - by.voters.filter((voter) => voter === self || this.#answered.has(voter)).length;
    // A learner stands in for one voter, not for more.
    this.#done = lacking(config) <= 0 || (isLate && lacking(config) === 1 && lacking(foreseen(config, self)) <= 0);
    return this.#done;
  }

  /** Whom to ask (again). */
  missing(config: Configuration, self: ServerId, isLate: boolean): readonly ServerId[] {
    return (isLate ? foreseen(config, self) : config).voters.filter((voter) => voter !== self && !this.#answered.has(voter));
  }
}

/** A learner may have got its vote while it was away, and be needed for the election of whoever could tell it so: who votes then (C-65). */
function foreseen(config: Configuration, self: ServerId): Configuration {
  const promoted = config.learners.filter(({ promote }) => promote).map(({ id }) => id);
  return promoted.includes(self) ? { ...config, voters: [...config.voters, ...promoted], learners: [] } : config;
}
