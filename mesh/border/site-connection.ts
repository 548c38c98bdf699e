/** A connection between meshes: its session, pending calls and authentication progress. */
import { type Millis, NEVER } from '#core/time/time.ts';
import type { SiteKeys } from '#mesh/federation/site-keys.ts';
import type { AidText } from '#mesh/hcth/identity-text.ts';
import type { Session } from '#mesh/session/session.ts';
import { BORDER_LIMITS as LIMITS } from './limits.ts';
import type { BorderCall } from './messages.ts';

export class SiteConnection {
  readonly session: Session;
  /** The site that was dialled; null for an incoming connection. */
  readonly wanted: AidText | null;
  /** A random challenge, which the other mesh's voters sign. */
  readonly challenge: Uint8Array;
  readonly openedAt: Millis;
  /** Whether the caller has sent `site.meet`, which it may do only once. */
  hasMet = false;
  /** The caller's claimed site keys and challenge, if its site is known here. */
  claimed: { readonly seats: SiteKeys; readonly challenge: Uint8Array } | null = null;
  /** The id of the call to answer once the local voters have signed. */
  proving: number | null = null;
  /** The site at the other end; null until it is authenticated. */
  site: AidText | null = null;
  heardAt: Millis;
  pingAt: Millis = 0;
  pingedAt: Millis = 0;
  rttMs: number | null = null;
  /** The tickets of this side's unanswered task calls, by call id. */
  readonly tickets = new Map<number, number>();
  /** The number of task calls from the other side that await a response. */
  serving = 0;
  readonly #calls = new Map<number, BorderCall>();
  #next = 1;

  constructor(session: Session, wanted: AidText | null, challenge: Uint8Array, now: Millis) {
    this.session = session;
    this.wanted = wanted;
    this.challenge = challenge;
    this.openedAt = now;
    this.heardAt = now;
  }

  /** When {@link due} next returns an action. */
  get wakeAt(): Millis {
    const { session, openedAt } = this;
    if (session.state !== 'open') return session.wakeAt();
    if (this.site === null) return Math.min(session.wakeAt(), openedAt + LIMITS.meetingMsMax);
    return Math.min(
      session.wakeAt(),
      this.pingAt,
      this.heardAt + LIMITS.silentMsMax,
      session.initiator ? openedAt + LIMITS.lineMsMax : NEVER,
    );
  }

  /**
   * Returns the timer action that is due, or null. `late`: authentication timed out. `old`: the connection must be
   * renewed. `silent`: the peer timed out. `ping`: send a ping.
   */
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

  /** Sends a call, and returns its id. */
  call(method: BorderCall, body: Uint8Array): number {
    const id = this.#next;
    this.#next += 1;
    this.#calls.set(id, method);
    this.session.send({ kind: 'req', id, key: null, method, timeoutMs: 0, body });
    return id;
  }

  /** Completes a call and returns its method. */
  answered(id: number): BorderCall | undefined {
    const method = this.#calls.get(id);
    this.#calls.delete(id);
    return method;
  }

  answer(id: number, body: Uint8Array): void {
    this.session.send({ kind: 'res', id, body });
  }

  /** Refuses a call with a fixed code. Free text could reveal the mesh's internals. */
  refuse(id: number, code: 'unknown-site' | 'not-here' | 'not-allowed' | 'busy'): void {
    this.session.send({ kind: 'err', id, code, text: '' });
  }
}
