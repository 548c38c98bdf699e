/**
 * The lease on a floating address. A node holds it while a majority of the voters have promised it. Promises stay in memory, so renewing
 * writes nothing. Each side uses only its own monotonic clock, in milliseconds. Pure.
 */

export const LEASE_MS = 5_500;
export const RENEW_MS = 750;
/**
 * How much earlier than the promises an address expires. The kernel removes an expired address up to a second late, and
 * the rest covers clock drift and the start of `ip`.
 */
const MARGIN_MS = 1_250;

/** A voter's side of the lease: the claim to which it has promised each address. */
export class Promises {
  readonly #promises = new Map<string, { readonly claim: string; readonly until: number }>();
  readonly #startedAt: number;

  constructor(now: number) {
    this.#startedAt = now;
  }

  /**
   * Promises an address to a claim, and returns whether it did. After a restart it promises nothing until every
   * forgotten promise has ended.
   */
  grant(address: string, claim: string, now: number): boolean {
    for (const [each, { until }] of this.#promises) if (until <= now) this.#promises.delete(each);
    if (now < this.#startedAt + LEASE_MS || (this.#promises.get(address)?.claim ?? claim) !== claim) return false;
    this.#promises.set(address, { claim, until: now + LEASE_MS });
    return true;
  }

  /** Ends the promise of an address to a claim. A released claim is never used again, so a late release is harmless. */
  release(address: string, claim: string): void {
    if (this.#promises.get(address)?.claim === claim) this.#promises.delete(address);
  }
}

/** A candidate's side of the lease: the promises that it has collected for one address. */
export class Claim {
  readonly id: string;
  /** The time at which the latest request that each voter granted was sent. */
  readonly #granted = new Map<string, number>();

  constructor(id: string) {
    this.id = id;
  }

  onGranted(voter: string, askedAt: number): void {
    this.#granted.set(voter, Math.max(askedAt, this.#granted.get(voter) ?? -Infinity));
  }

  /** The time at which the kernel must let the address expire. */
  expiry(voters: readonly string[]): number {
    const times = voters.flatMap((voter) => this.#granted.get(voter) ?? []).sort((a, b) => b - a);
    return (times[Math.floor(voters.length / 2)] ?? -Infinity) + LEASE_MS - MARGIN_MS;
  }
}
