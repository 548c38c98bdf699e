/** The leader's side of the store: it packs the members' batches into log entries, confirms reads and expires leases. */
import { type Millis, NEVER } from '#core/time/time.ts';
import { refusalOfRemote } from './own-writes.ts';
import { batchBytes, encodeStoreEntry, ID_BYTES_MAX } from './codec.ts';
import type { StoreHost, StoreView } from './host.ts';
import { LeaseTimers } from './lease-timers.ts';
import { STORE_LIMITS as LIMITS } from './limits.ts';
import type { StoreMessage } from './messages.ts';
import type { StoreState } from './state.ts';
import type { AuthoredBatch, Batch, StoreEntry } from './types.ts';

type Read = Extract<StoreMessage, { kind: 'read' }>;

/** An upper bound for the encoding overhead of a batch besides its mutations, in bytes. */
const BATCH_HEAD_BYTES = ID_BYTES_MAX + 32;

/**
 * Serves the members' store requests on the leader. Holds at most one waiting batch and one waiting read for each
 * member; members resend any request that is dropped.
 */
export class StoreLeader {
  readonly #host: StoreHost;
  readonly #batches = new Map<string, AuthoredBatch>();
  /** The batches of each uncommitted entry. */
  readonly #inFlight = new Set<readonly AuthoredBatch[]>();
  #reads = new Map<string, Read>();
  #round: { readonly id: number; readonly reads: ReadonlyMap<string, Read>; index?: number } | null = null;
  #rounds = 0;
  #leadership: { readonly term: number; readonly state: StoreState; readonly timers: LeaseTimers } | null = null;
  /** The size of the log when a snapshot was last requested; 0 once that snapshot has been taken. */
  #checkpointBytes = 0;

  constructor(host: StoreHost) {
    this.#host = host;
  }

  get wakeAt(): Millis {
    return this.#leadership?.timers.wakeAt ?? NEVER;
  }

  onWrite(author: string, batch: Batch): void {
    const rights = this.#host.rightsOf(author);
    if (rights === 'none') {
      const reason =
        'this node may not write to the store: it is quarantined, suspended, or not yet verified or trusted';
      return this.#host.send(author, { kind: 'write-refused', nonce: batch.nonce, forbidden: true, reason });
    }
    for (const batches of this.#inFlight)
      if (batches.some((other) => other.author === author && other.sequence === batch.sequence)) return;
    this.#batches.set(author, { author, trusted: rights === 'trusted', ...batch });
  }

  onRead(from: string, read: Read): void {
    this.#reads.set(from, read);
  }

  /** Handles the result of a ReadIndex round. `index` is null if leadership could not be confirmed. */
  onReadIndex(id: number, index: number | null): void {
    if (this.#round?.id !== id) return;
    if (index === null) this.#round = null;
    else this.#round.index = index;
  }

  advance(view: StoreView): void {
    const { term, state, now } = view;
    if (
      this.#leadership !== null &&
      (!view.leads || this.#leadership.term !== term || this.#leadership.state !== state)
    ) {
      this.#leadership = null;
      this.#round = null;
    }
    if (!view.leads) {
      // A leader that was just elected keeps requests until it can append.
      if (view.leader !== this.#host.self)
        for (const queue of [this.#batches, this.#reads]) if (queue.size > 0) queue.clear();
      return;
    }
    this.#leadership ??= { term, state, timers: new LeaseTimers(state, this.#host.clockRate) };
    const { timers } = this.#leadership;
    this.#serveReads(timers, now);
    const expired = timers.takeDue(now, view.electionMs);
    if (expired.length > 0) this.#append({ expired, batches: [] });
    if (view.logBytes < this.#checkpointBytes) this.#checkpointBytes = 0;
    if (this.#batches.size > 0) this.#maybeCheckpoint(view);
    while (this.#batches.size > 0 && this.#inFlight.size < LIMITS.entriesInFlightMax) {
      const batches = this.#takeBatches(state);
      if (batches.length > 0) this.#append({ expired: [], batches });
    }
  }

  #serveReads(timers: LeaseTimers, now: Millis): void {
    if (this.#round?.index !== undefined) {
      const { index, reads } = this.#round;
      this.#round = null;
      for (const [from, { nonce, renew }] of reads) {
        const renewed =
          renew.length > 0 && this.#host.rightsOf(from) !== 'none'
            ? renew.filter((id) => timers.renew(id, from, now))
            : [];
        this.#host.send(from, { kind: 'read-index', nonce, index, renewed });
      }
    }
    if (this.#round !== null || this.#reads.size === 0) return;
    this.#rounds += 1;
    this.#round = { id: this.#rounds, reads: this.#reads };
    this.#reads = new Map();
    this.#host.confirmLeadership(this.#rounds);
  }

  /** Removes and returns as many waiting batches as fit into one log entry, in order of arrival. */
  #takeBatches(state: StoreState): readonly AuthoredBatch[] {
    const batches: AuthoredBatch[] = [];
    let bytes = 0;
    for (const [author, batch] of this.#batches) {
      bytes += batchBytes(batch) + BATCH_HEAD_BYTES;
      if (batches.length > 0 && bytes > LIMITS.transactionBytesMax) break;
      this.#batches.delete(author);
      if (batch.sequence < state.nextSequence(author)) continue;
      const isRemote = this.#host.rightsOf(author) === 'own';
      const reason = isRemote ? refusalOfRemote(state, author, batch.mutations) : undefined;
      if (reason === undefined) batches.push(batch);
      else this.#host.send(author, { kind: 'write-refused', nonce: batch.nonce, forbidden: true, reason });
    }
    return batches;
  }

  #append(entry: StoreEntry): void {
    const { batches } = entry;
    this.#inFlight.add(batches);
    this.#host.append('store', encodeStoreEntry(entry), (reason) => {
      this.#inFlight.delete(batches);
      if (reason !== undefined)
        for (const { author, nonce } of batches)
          this.#host.send(author, { kind: 'write-refused', nonce, forbidden: false, reason });
    });
  }

  /**
   * Requests a snapshot when the log has grown by enough bytes. Regular snapshots are taken by entry count, which is
   * too seldom when entries are large.
   */
  #maybeCheckpoint({ logBytes, state }: StoreView): void {
    if (logBytes - this.#checkpointBytes < Math.max(LIMITS.checkpointBytes, state.bytes)) return;
    this.#checkpointBytes = logBytes;
    this.#host.append('checkpoint', new Uint8Array(0), () => undefined);
  }
}
