/**
 * The machines that wait for a user's approval. They are limited in number and time, and may only query their status; activity extends the wait. A user must
 * give the complete fingerprint, read from the machine itself, because a man in the middle would present its own key.
 *
 * Invariants: at most `lobbyEntriesMax` entries and `denialsMax` denials; no identity is in both.
 */
import { type Instant, type Millis, NEVER } from '#core/time/time.ts';
import { type Aid, aidText, type AidText, fingerprintOf, parseFingerprint } from '#mesh/hcth/identity-text.ts';
import { ADMISSION_LIMITS as LIMITS } from './limits.ts';
import type { Role } from './roles.ts';

/** A machine's request to join the mesh. Its name, role and capabilities are self-reported. */
export interface LobbyRequest {
  readonly aid: Aid;
  readonly name: string;
  readonly role: Role;
  /** The network address from which the request came. */
  readonly address: string;
  /** Identifies the physical machine: its hardware address if that is known, and otherwise its source address. */
  readonly machine: string;
  /** The machine's encoded capabilities, which the lobby does not interpret. Empty if none were sent. */
  readonly capabilities: Uint8Array;
}

export interface LobbyEntry extends LobbyRequest {
  readonly fingerprint: string;
  /** When the machine started to wait, by this node's wall clock. */
  readonly since: Millis;
  readonly expiresAt: Millis;
  /**
   * The member on which the request was approved; null until then. An approved machine stays in the lobby until its
   * admission is committed.
   */
  readonly approvedBy: Aid | null;
}

/** An identity's state in the lobby. */
export type LobbyStanding =
  | { readonly kind: 'absent' }
  | { readonly kind: 'waiting' | 'approved'; readonly entry: LobbyEntry }
  | { readonly kind: 'denied'; readonly reason: string; readonly retryAfterMs: Millis }
  | { readonly kind: 'full'; readonly retryAfterMs: Millis };

/** The result of an approval or denial. `mismatch` and `incomplete` change nothing. */
export type LobbyDecision =
  | { readonly kind: 'approved' | 'denied'; readonly entry: LobbyEntry }
  | { readonly kind: 'incomplete'; readonly why: string }
  | { readonly kind: 'mismatch'; readonly fingerprint: string; readonly waiting: number; readonly why: string };

interface Waiting {
  readonly entry: LobbyEntry;
  readonly deadline: Millis;
}

export class Lobby {
  readonly #waiting = new Map<AidText, Waiting>();
  readonly #denied = new Map<AidText, { readonly reason: string; readonly until: Millis }>();

  /** The waiting machines, oldest first, including approved ones that are not members yet. */
  get entries(): readonly LobbyEntry[] {
    return [...this.#waiting.values()].map(({ entry }) => entry);
  }

  /** The monotonic time at which the next waiting machine expires. */
  get wakeAt(): Millis {
    let earliest = NEVER;
    for (const { deadline } of this.#waiting.values()) earliest = Math.min(earliest, deadline);
    return earliest;
  }

  /** Returns an identity's state in the lobby, or `full` if it is absent and could not enter now. Changes nothing. */
  standing(aid: Aid, now: Instant): LobbyStanding {
    const text = aidText(aid);
    const denial = this.#denied.get(text);
    if (denial !== undefined && denial.until > now.mono)
      return { kind: 'denied', reason: denial.reason, retryAfterMs: denial.until - now.mono };
    const waiting = this.#waiting.get(text);
    if (waiting !== undefined && waiting.deadline > now.mono)
      return { kind: waiting.entry.approvedBy === null ? 'waiting' : 'approved', entry: waiting.entry };
    const alive = [...this.#waiting.values()].filter(({ deadline }) => deadline > now.mono);
    if (alive.length < LIMITS.lobbyEntriesMax) return { kind: 'absent' };
    return { kind: 'full', retryAfterMs: Math.min(...alive.map(({ deadline }) => deadline)) - now.mono };
  }

  /** Adds a request, or renews it for ten minutes. Refused if the machine was denied or the lobby is full. */
  enter(request: LobbyRequest, now: Instant): LobbyStanding {
    const standing = this.standing(request.aid, now);
    if (standing.kind === 'denied' || standing.kind === 'full') return standing;
    const text = aidText(request.aid);
    const before = standing.kind === 'absent' ? undefined : standing.entry;
    if (before === undefined) {
      this.#waiting.delete(text);
      for (const [key, { deadline }] of this.#waiting)
        if (deadline <= now.mono && this.#waiting.size >= LIMITS.lobbyEntriesMax) this.#waiting.delete(key);
    }
    this.#denied.delete(text);
    const capabilities =
      request.capabilities.length <= LIMITS.lobbyCapabilitiesBytesMax ? request.capabilities : new Uint8Array(0);
    const entry: LobbyEntry = {
      ...request,
      capabilities,
      fingerprint: fingerprintOf(request.aid),
      since: before?.since ?? now.wall,
      expiresAt: now.wall + LIMITS.lobbyMsMax,
      approvedBy: before?.approvedBy ?? null,
    };
    this.#waiting.set(text, { entry, deadline: now.mono + LIMITS.lobbyMsMax });
    return { kind: entry.approvedBy === null ? 'waiting' : 'approved', entry };
  }

  /** Restarts the expiry timer of a waiting machine. Called after an authenticated frame from it. */
  renew(aid: Aid, now: Instant): void {
    const text = aidText(aid);
    const waiting = this.#waiting.get(text);
    if (waiting === undefined || waiting.deadline <= now.mono) return;
    this.#waiting.set(text, {
      entry: { ...waiting.entry, expiresAt: now.wall + LIMITS.lobbyMsMax },
      deadline: now.mono + LIMITS.lobbyMsMax,
    });
  }

  /** Approves the machine with this fingerprint. */
  approve(typed: string, by: Aid, now: Instant): LobbyDecision {
    const found = this.#find(typed, now);
    if (found.kind !== 'found') return found;
    const { waiting } = found;
    const entry: LobbyEntry = { ...waiting.entry, approvedBy: waiting.entry.approvedBy ?? by };
    this.#waiting.set(aidText(entry.aid), { ...waiting, entry });
    return { kind: 'approved', entry };
  }

  /** Clears an approval whose admission could not be committed, so that it must be approved again. */
  reopen(aid: Aid): void {
    const waiting = this.#waiting.get(aidText(aid));
    if (waiting !== undefined)
      this.#waiting.set(aidText(aid), { ...waiting, entry: { ...waiting.entry, approvedBy: null } });
  }

  /** Denies a machine. It is then refused without review for a while. */
  deny(typed: string, reason: string, now: Instant): LobbyDecision {
    const found = this.#find(typed, now);
    if (found.kind !== 'found') return found;
    const { entry } = found.waiting;
    const text = aidText(entry.aid);
    this.#waiting.delete(text);
    this.#denied.delete(text);
    for (const key of this.#denied.keys()) if (this.#denied.size >= LIMITS.denialsMax) this.#denied.delete(key);
    this.#denied.set(text, { reason, until: now.mono + LIMITS.denialMs });
    return { kind: 'denied', entry };
  }

  /** Removes a machine that was admitted or has left. */
  remove(aid: Aid): void {
    this.#waiting.delete(aidText(aid));
  }

  /** Removes and returns the expired entries. */
  expire(now: Instant): readonly LobbyEntry[] {
    const gone: LobbyEntry[] = [];
    for (const [text, { entry, deadline }] of this.#waiting) {
      if (deadline > now.mono) continue;
      this.#waiting.delete(text);
      gone.push(entry);
    }
    for (const [text, { until }] of this.#denied) if (until <= now.mono) this.#denied.delete(text);
    return gone;
  }

  #find(typed: string, now: Instant): { readonly kind: 'found'; readonly waiting: Waiting } | LobbyDecision {
    const fingerprint = parseFingerprint(typed);
    if (fingerprint === undefined)
      return {
        kind: 'incomplete',
        why: 'a complete fingerprint has 16 characters, such as ABCD-EFGH-IJKL-MNOP; read it from the screen of the machine itself',
      };
    const alive = [...this.#waiting.values()].filter(({ deadline }) => deadline > now.mono);
    const waiting = alive.find(({ entry }) => entry.fingerprint === fingerprint);
    if (waiting !== undefined) return { kind: 'found', waiting };
    const why = `no waiting machine has the fingerprint ${fingerprint} (${alive.length} ${alive.length === 1 ? 'waits' : 'wait'}); if the machine shows this one, the connection may be intercepted`;
    return { kind: 'mismatch', fingerprint, waiting: alive.length, why };
  }
}
