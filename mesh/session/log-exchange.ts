/**
 * Transfers an establishment (key) log that does not fit a handshake payload, in pieces. Events are public and
 * self-certifying, so the responder's events may be sent before there is a session key. Each side allows one log, once,
 * with no more events than announced, in pieces that fit an unauthenticated peer's frame.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { EstablishmentEvent } from '#mesh/hcth/establishment-events.ts';
import type { Established } from '#mesh/hcth/establishment.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { HCTH_LIMITS } from '#mesh/hcth/limits.ts';
import type { Est, EstFetch } from '#mesh/wire/message.ts';
import { SESSION_LIMITS as LIMITS } from './limits.ts';

/** The bytes that an encoded event needs besides its body: signature, lengths and tags. */
const EVENT_OVERHEAD_BYTES = 72;

/**
 * Returns an EST message with a log's events from index `from` on: at least one event, and otherwise no more than fit
 * `bytesMax`.
 */
export function logPiece(aid: Aid, events: readonly EstablishmentEvent[], from: number, bytesMax: number): Est {
  const piece: EstablishmentEvent[] = [];
  let bytes = 0;
  for (const event of events.slice(from, from + HCTH_LIMITS.establishmentEventsMax)) {
    bytes += event.body.length + EVENT_OVERHEAD_BYTES;
    if (bytes > bytesMax && piece.length > 0) break;
    piece.push(event);
  }
  return { kind: 'est', aid, from, events: piece };
}

/** Serves this node's establishment log to the peer of one handshake. */
export class LogServer {
  #served = 0;

  /**
   * Returns the next piece of this node's log. Returns undefined if the peer requests anything else, such as events
   * that it was already sent.
   */
  answer(fetch: EstFetch, own: Established): Est | undefined {
    if (!bytesEqual(fetch.aid, own.aid) || fetch.from !== this.#served || fetch.from >= own.events.length)
      return undefined;
    const piece = logPiece(own.aid, own.events, fetch.from, LIMITS.logPieceBytesMax);
    this.#served += piece.events.length;
    return piece;
  }
}

/**
 * Fetches a peer's establishment log in pieces. The pieces are not verified here; the whole log is verified afterwards
 * against the announced digest.
 */
export class LogFetch {
  readonly events: EstablishmentEvent[] = [];
  readonly #aid: Aid;
  readonly #count: number;

  constructor(aid: Aid, count: number) {
    this.#aid = aid;
    this.#count = count;
  }

  get isComplete(): boolean {
    return this.events.length === this.#count;
  }

  get request(): EstFetch {
    return { kind: 'est-fetch', aid: this.#aid, from: this.events.length };
  }

  /** Adds a received piece. Returns an error message if it is not the expected next piece, otherwise undefined. */
  take(piece: Est): string | undefined {
    if (!bytesEqual(piece.aid, this.#aid) || piece.from !== this.events.length)
      return 'it sent other establishment events than it was asked for';
    if (piece.events.length === 0 || this.events.length + piece.events.length > this.#count)
      return 'its establishment log is not as long as it had said';
    for (const { body, sig } of piece.events) this.events.push({ body: body.slice(), sig: sig.slice() });
    return undefined;
  }
}
