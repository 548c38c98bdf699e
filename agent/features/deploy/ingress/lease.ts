/**
 * The lease on a floating address. A node holds it while a majority of the voters have promised it. Promises stay in memory, so renewing
 * writes nothing. Each side uses only its own monotonic clock, in milliseconds. Pure.
 */

export const LEASE_MS = 5_500;
export const RENEW_MS = 750;
/** How long an address is reserved for a node whose agent restarts. Its apps wait as long before they fail over. */
export const RESERVATION_MS = 60_000;
/**
 * How much earlier than the promises an address expires. The kernel removes an expired address up to a second late, and
 * the rest covers clock drift and the start of `ip`.
 */
const MARGIN_MS = 1_250;

/** A promise that only `node` gets the address. `id` is that of the claim which held the address before. */
export interface Reservation {
  readonly address: string;
  readonly node: string;
  readonly id: string;
}

/** A voter's side of the lease: the claim to which it has promised each address. */
export class Promises {
  readonly #promises = new Map<string, { readonly claim: string; readonly until: number }>();
  readonly #reservations = new Map<string, { readonly reservation: Reservation; readonly until: number }>();
  readonly #startedAt: number;

  /** The reservations from before a restart begin again, because their age is not known. */
  constructor(now: number, reservations: readonly Reservation[] = []) {
    this.#startedAt = now;
    for (const reservation of reservations)
      this.#reservations.set(reservation.address, { reservation, until: now + RESERVATION_MS });
  }

  /**
   * Promises an address to a node's claim, and returns whether it did. After a restart it promises nothing until every
   * forgotten promise has ended.
   */
  grant(address: string, node: string, id: string, now: number): boolean {
    for (const [each, { until }] of this.#promises) if (until <= now) this.#promises.delete(each);
    const claim = node + id;
    const isPromisedToOther = (this.#promises.get(address)?.claim ?? claim) !== claim;
    const isReservedForOther = this.reservations(now).some((each) => each.address === address && each.node !== node);
    if (now < this.#startedAt + LEASE_MS || isPromisedToOther || isReservedForOther) return false;
    this.#promises.set(address, { claim, until: now + LEASE_MS });
    return true;
  }

  /** Ends the promise of an address to a claim. A released claim is never used again, so a late release is harmless. */
  release(address: string, node: string, id: string): void {
    if (this.#promises.get(address)?.claim === node + id) this.#promises.delete(address);
  }

  /** Reserves an address for the node of a claim that it can be promised to, and returns whether it did. */
  reserve(reservation: Reservation, now: number): boolean {
    const { address, node, id } = reservation;
    if (!this.grant(address, node, id, now)) return false;
    this.#reservations.set(address, { reservation, until: now + RESERVATION_MS });
    return true;
  }

  /** A claim reserves only once, so a late end does not affect a later reservation. */
  endReservation({ address, node, id }: Reservation): void {
    const present = this.#reservations.get(address)?.reservation;
    if (present?.node === node && present.id === id) this.#reservations.delete(address);
  }

  reservations(now: number): readonly Reservation[] {
    for (const [address, { until }] of this.#reservations) if (until <= now) this.#reservations.delete(address);
    return [...this.#reservations.values()].map(({ reservation }) => reservation);
  }
}

/** A candidate's side of the lease: the promises that it has collected for one address. */
export class Claim {
  readonly id: string;
  readonly #lengthMs: number;
  /** The time at which the latest request that each voter granted was sent. */
  readonly #granted = new Map<string, number>();

  constructor(id: string, lengthMs = LEASE_MS) {
    this.id = id;
    this.#lengthMs = lengthMs;
  }

  onGranted(voter: string, askedAt: number): void {
    this.#granted.set(voter, Math.max(askedAt, this.#granted.get(voter) ?? -Infinity));
  }

  /** The time at which the kernel must let the address expire. */
  expiry(voters: readonly string[]): number {
    const times = voters.flatMap((voter) => this.#granted.get(voter) ?? []).sort((a, b) => b - a);
    return (times[Math.floor(voters.length / 2)] ?? -Infinity) + this.#lengthMs - MARGIN_MS;
  }
}
