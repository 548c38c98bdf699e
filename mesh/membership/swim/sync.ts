/**
 * Anti-entropy: two members compare the bucket hashes of their tables, and exchange the rows of a few buckets that differ. This repairs lost gossip, informs
 * newcomers and merges healed partitions. Its size and rate are bounded; equal tables cost one message.
 */
import type { Rng } from '#core/random/random.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import type { Directory } from './directory.ts';
import { SWIM_LIMITS as LIMITS } from './limits.ts';
import type { GossipRow, SwimMessage } from './messages.ts';
import type { MemberTable } from './table.ts';

type Digest = Extract<SwimMessage, { kind: 'digest' }>;
type Rows = Extract<SwimMessage, { kind: 'rows' }>;

export class Sync {
  readonly #table: MemberTable;
  readonly #rng: Rng;
  #nextAt: Millis;
  #answeredAt: Millis = Number.NEGATIVE_INFINITY;
  #partner: string | null = null;
  /** The bucket at which the next search starts, so that all are covered. */
  #from = 0;

  constructor(table: MemberTable, rng: Rng, now: Millis) {
    this.#table = table;
    this.#rng = rng;
    this.#nextAt = now + rng.next() * LIMITS.syncPeriodMs;
  }

  /** Returns when the next comparison is due, or NEVER if this node has no links. */
  wakeAt(hasLinks: boolean): Millis {
    return hasLinks ? this.#nextAt : NEVER;
  }

  /** Schedules an early comparison with a newly linked peer. */
  soon(partner: string, now: Millis): void {
    this.#partner = partner;
    this.#nextAt = Math.min(this.#nextAt, now + LIMITS.syncCatchUpMs);
  }

  /** Returns a table digest and the peer to send it to, if a comparison is due. */
  tick(
    now: Millis,
    links: ReadonlySet<string>,
    directory: Directory,
  ): { readonly to: string; readonly message: Digest } | undefined {
    if (now < this.#nextAt || links.size === 0) return undefined;
    const partners = [...links];
    const wanted = this.#partner;
    const to = wanted !== null && links.has(wanted) ? wanted : partners[Math.floor(this.#rng.next() * partners.length)];
    this.#partner = null;
    this.#nextAt = now + LIMITS.syncPeriodMs * (0.75 + this.#rng.next() / 2);
    return to === undefined
      ? undefined
      : { to, message: { kind: 'digest', members: directory.size, hashes: this.#table.hashes.slice() } };
  }

  /**
   * Returns this node's rows of the first buckets that differ from a peer's digest. Returns undefined if none differs,
   * or if this node has only just replied to a digest.
   */
  answer(digest: Digest, directory: Directory, now: Millis): Rows | undefined {
    const own = this.#table.hashes;
    // A different bucket count means a different log position, which resolves itself.
    if (digest.hashes.length !== own.length || now - this.#answeredAt < LIMITS.syncAnswerMsMin) return undefined;
    const buckets: number[] = [];
    for (let step = 0; step < own.length && buckets.length < LIMITS.syncBucketsPerTime; step += 1) {
      const index = (this.#from + step) % own.length;
      if (own[index] !== digest.hashes[index]) buckets.push(index);
    }
    if (buckets.length === 0) return undefined;
    this.#answeredAt = now;
    this.#from = ((buckets.at(-1) ?? 0) + 1) % own.length;
    return { kind: 'rows', buckets, rows: this.rowsOf(buckets, directory), answer: true };
  }

  /** Schedules another comparison with a peer that sent new rows, because it may have more. */
  found(from: string, now: Millis): void {
    this.soon(from, now);
  }

  /**
   * Returns the rows of these buckets. If they exceed one message, returns as many as fit, starting at a random row.
   */
  rowsOf(buckets: readonly number[], directory: Directory): readonly GossipRow[] {
    const ids = buckets.flatMap((index) => directory.bucket(index));
    const start = ids.length > LIMITS.syncRowsMax ? Math.floor(this.#rng.next() * ids.length) : 0;
    return [...ids.slice(start), ...ids.slice(0, start)].slice(0, LIMITS.syncRowsMax).map((id) => this.#table.told(id));
  }
}
