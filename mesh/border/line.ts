/**
 * One connection of a border: the session, the calls that wait for an answer, and how far both ends have come in showing who
 * stands behind them.
 */
import { type Millis, NEVER } from '#core/time/time.ts';
import type { SiteKeys } from '#mesh/federation/site-keys.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import type { Session } from '#mesh/session/session.ts';
import { BORDER_LIMITS as LIMITS } from './limits.ts';
import type { BorderCall } from './messages.ts';

/** Mutable; owned by the border. */
export class Line {
  readonly session: Session;
  /** The site that we want to reach with it; null for one that came. */
  readonly wanted: AidText | null;
  /** Drawn here; the other side's voters sign it. */
  readonly challenge: Uint8Array;
  readonly openedAt: Millis;
  /** Whoever came has said who it is: it may do so once. */
  hasMet = false;
  /** Who came, as it says, where that is known here. */
  claimed: { readonly seats: SiteKeys; readonly challenge: Uint8Array } | null = null;
  /** The call that is answered as soon as our voters have signed. */
  proving: number | null = null;
  /** The site at the other end, once it is proven. */
  site: AidText | null = null;
  heardAt: Millis;
  pingAt: Millis = 0;
  pingedAt: Millis = 0;
  rttMs: number | null = null;
  readonly #calls = new Map<number, BorderCall>();
  #next = 1;

  constructor(session: Session, wanted: AidText | null, challenge: Uint8Array, now: Millis) {
    this.session = session;
    this.wanted = wanted;
    this.challenge = challenge;
    this.openedAt = now;
    this.heardAt = now;
  }

  /** When {@link due} has something to say. */
  get wakeAt(): Millis {
    const { session, openedAt } = this;
    if (session.state !== 'open') return session.wakeAt();
    if (this.site === null) return Math.min(session.wakeAt(), openedAt + LIMITS.meetingMsMax);
    return Math.min(session.wakeAt(), this.pingAt, this.heardAt + LIMITS.silentMsMax, session.initiator ? openedAt + LIMITS.lineMsMax : NEVER);
  }

  /** What time asks for: the line ends, or the other side is asked whether it is there. */
  due(mono: Millis): 'late' | 'old' | 'silent' | 'ping' | null {
    if (this.session.state !== 'open') return null;
    if (this.site === null) return mono >= this.openedAt + LIMITS.meetingMsMax ? 'late' : null;
    if (mono >= this.heardAt + LIMITS.silentMsMax) return 'silent';
    if (this.session.initiator && mono >= this.openedAt + LIMITS.lineMsMax) return 'old';
    if (mono < this.pingAt) return null;
    this.pingAt = mono + LIMITS.pingMs;
    this.pingedAt = mono;
    return 'ping';
  }

  /** Ask something. */
  call(method: BorderCall, body: Uint8Array): void {
    const id = this.#next;
    this.#next += 1;
    this.#calls.set(id, method);
    this.session.send({ kind: 'req', id, key: null, method, timeoutMs: 0, body });
  }

  /** An answer came: to which call. */
  answered(id: number): BorderCall | undefined {
    const method = this.#calls.get(id);
    this.#calls.delete(id);
    return method;
  }

  /** Answer a call. */
  answer(id: number, body: Uint8Array): void {
    this.session.send({ kind: 'res', id, body });
  }

  /** Refuse one. Words of a list only: sentences would name what is inside. */
  refuse(id: number, code: 'unknown-site' | 'not-here' | 'busy'): void {
    this.session.send({ kind: 'err', id, code, text: '' });
  }
}
