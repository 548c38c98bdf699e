/**
 * A member's side of the store. It keeps one batch of writes and one round of reads in flight, and resends them across
 * leader changes. Requests that arrive meanwhile form the next batch, so one node's writes apply in the order they were
 * made.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import { MUTATION_HEAD_BYTES } from './codec.ts';
import type { StoreHost, StoreRequest, StoreView } from './host.ts';
import { STORE_LIMITS as LIMITS } from './limits.ts';
import type { StoreMessage } from './messages.ts';
import { type Batch, STORE_ERRORS, type StoreError } from './types.ts';

/**
 * The number of election timeouts after which a request fails. If no quorum is reachable, it fails after one timeout.
 */
const TIMEOUT_ELECTIONS = 5;

interface Waiting {
  readonly id: number;
  readonly since: Millis;
}

interface InFlight<Request> {
  readonly requests: readonly Request[];
  /** Leader and term of the last attempt. */
  target: string;
  sentAt: Millis;
  attempts: number;
}

type WaitingWrite = Waiting & { readonly mutation: Uint8Array };
type WaitingRead = Waiting & { readonly renew: number };
type ClientHost = Pick<StoreHost, 'self' | 'outage' | 'send' | 'reply'>;

const UNSENT = { target: '', sentAt: 0, attempts: 0 };

/** Sends this node's store requests to the leader, and replies to every request exactly once. */
export class StoreClient {
  readonly #host: ClientHost;
  #nonce: number;
  readonly #writes: WaitingWrite[] = [];
  #queuedBytes = 0;
  readonly #reads: WaitingRead[] = [];
  #write: (InFlight<WaitingWrite> & { batch: Batch; refusal?: string }) | null = null;
  #read:
    | (InFlight<WaitingRead> & { readonly nonce: number; reply?: Extract<StoreMessage, { kind: 'read-index' }> })
    | null = null;
  #wakeAt: Millis = NEVER;

  /** @param nonce a random number, different in each run of the node */
  constructor(host: ClientHost, nonce: number) {
    this.#host = host;
    this.#nonce = nonce;
  }

  get wakeAt(): Millis {
    return this.#wakeAt;
  }

  get isIdle(): boolean {
    return this.#write === null && this.#read === null && this.#writes.length + this.#reads.length === 0;
  }

  request(id: number, request: StoreRequest, since: Millis): void {
    const { length } = request.kind === 'read' ? this.#reads : this.#writes;
    if (length >= LIMITS.queuedRequestsMax || (request.kind === 'write' && this.#queuedBytes >= LIMITS.queuedBytesMax))
      return this.#host.reply(id, {
        code: STORE_ERRORS.busy,
        text: `${length} ${request.kind}s are already waiting on this node`,
      });
    if (request.kind === 'read') return void this.#reads.push({ id, since, renew: request.renew });
    this.#writes.push({ id, since, mutation: request.mutation });
    this.#queuedBytes += request.mutation.length;
  }

  onReply(message: Extract<StoreMessage, { kind: 'read-index' | 'write-refused' }>): void {
    if (message.kind === 'read-index') {
      if (this.#read?.nonce === message.nonce) this.#read.reply ??= message;
      return;
    }
    if (this.#write?.batch.nonce !== message.nonce) return;
    this.#write.refusal = message.reason;
    // After several attempts, an earlier attempt may still commit.
    if (!message.forbidden || this.#write.attempts > 1) return;
    this.#fail(this.#write.requests, { code: STORE_ERRORS.forbidden, text: message.reason });
    this.#write = null;
  }

  advance(view: StoreView): void {
    this.#finishWrite(view);
    this.#finishRead(view);
    if (view.now >= this.#wakeAt) {
      this.#wakeAt = NEVER;
      this.#expire(view);
    }
    if (view.leader !== null) this.#send(view, view.leader);
    this.#wakeAt = this.isIdle ? NEVER : Math.min(this.#wakeAt, view.now + view.electionMs / 8);
  }

  #finishWrite({ state }: StoreView): void {
    const write = this.#write;
    if (write === null) return;
    const last = state.lastBatch(this.#host.self);
    if (last?.nonce === write.batch.nonce) {
      this.#write = null;
      const unknown = {
        code: STORE_ERRORS.unknownOutcome,
        text: 'the write was processed while this node was behind, and its result is no longer available',
      };
      for (const [index, { id }] of write.requests.entries()) this.#host.reply(id, last.outcomes?.[index] ?? unknown);
    } else if (last !== undefined && last.sequence >= write.batch.sequence) {
      // An abandoned batch took this sequence number, so no copy of the current batch can apply under it. Resend with
      // the next number.
      this.#write = { ...write, ...UNSENT, batch: { ...write.batch, sequence: last.sequence + 1 } };
    }
  }

  #finishRead({ commitIndex, state: { revision } }: StoreView): void {
    const read = this.#read;
    if (read?.reply === undefined || commitIndex < read.reply.index) return;
    this.#read = null;
    const renewed = new Set(read.reply.renewed);
    for (const { id, renew } of read.requests)
      this.#host.reply(id, { succeeded: renew === 0 || renewed.has(renew), revision, deleted: 0 });
  }

  #send(view: StoreView, leader: string): void {
    if (this.#write === null && this.#writes.length > 0) {
      let bytes = 0;
      const requests = this.#takeWrites(({ mutation }, index) => {
        bytes += mutation.length + MUTATION_HEAD_BYTES;
        return index === 0 || (index < LIMITS.itemsMax && bytes <= LIMITS.transactionBytesMax);
      });
      const batch = {
        sequence: view.state.nextSequence(this.#host.self),
        nonce: this.#nextNonce(),
        mutations: requests.map(({ mutation }) => mutation),
      };
      this.#write = { requests, batch, ...UNSENT };
    }
    if (this.#read === null && this.#reads.length > 0)
      this.#read = { requests: this.#reads.splice(0, LIMITS.leasesMax), nonce: this.#nextNonce(), ...UNSENT };
    const write = this.#write;
    const read = this.#read;
    if (write !== null && beginAttempt(write, view)) this.#host.send(leader, { kind: 'write', batch: write.batch });
    if (read !== null && read.reply === undefined && beginAttempt(read, view))
      this.#host.send(leader, {
        kind: 'read',
        nonce: read.nonce,
        renew: read.requests.map(({ renew }) => renew).filter((lease) => lease !== 0),
      });
  }

  #expire({ now, electionMs }: StoreView): void {
    const outage = this.#host.outage();
    const isLate = ({ since }: Waiting): boolean =>
      now - since >= electionMs * (outage === undefined ? TIMEOUT_ELECTIONS : 1);
    const error = outage ?? {
      code: STORE_ERRORS.unavailable,
      text: this.#write?.refusal ?? 'no leader answered in time',
    };
    if (this.#write?.requests.every(isLate) === true) {
      this.#fail(this.#write.requests, {
        code: STORE_ERRORS.unknownOutcome,
        text: `the write was sent but not confirmed: ${error.text}`,
      });
      this.#write = null;
    }
    if (this.#read?.requests.every(isLate) === true) {
      this.#fail(this.#read.requests, error);
      this.#read = null;
    }
    this.#fail([...this.#takeWrites(isLate), ...takeWhile(this.#reads, isLate)], error);
  }

  #takeWrites(wanted: (write: WaitingWrite, index: number) => boolean): readonly WaitingWrite[] {
    const taken = takeWhile(this.#writes, wanted);
    for (const { mutation } of taken) this.#queuedBytes -= mutation.length;
    return taken;
  }

  #nextNonce(): number {
    this.#nonce += 1;
    return this.#nonce;
  }

  #fail(requests: readonly Waiting[], error: StoreError): void {
    for (const { id } of requests) this.#host.reply(id, error);
  }
}

/**
 * Records a new attempt and returns true if one is due, because the leader has changed or the last attempt may have
 * been lost.
 */
function beginAttempt(flight: InFlight<unknown>, { leader, term, now, electionMs }: StoreView): boolean {
  const target = `${term} ${leader ?? ''}`;
  if (flight.target === target && now - flight.sentAt < electionMs / 4) return false;
  flight.target = target;
  flight.sentAt = now;
  flight.attempts += 1;
  return true;
}

function takeWhile<Item>(queue: Item[], wanted: (item: Item, index: number) => boolean): readonly Item[] {
  const end = queue.findIndex((item, index) => !wanted(item, index));
  return queue.splice(0, end === -1 ? queue.length : end);
}
