/**
 * The history from which a peer's trust follows: runs of credited slots, of time without credit and of absence, and the
 * breaks between them. The history is bounded but complete: score and level are a pure fold over it, so anybody who has
 * it computes the same score. Times are the observer's own running time, which does not advance while the observer is
 * off.
 */
import type { BreakClass } from '#mesh/hcth/breaks.ts';
import type { TrustEvent } from './event.ts';
import { applyEvent, NEW_STATE, presentDebtMicros, type TrustState } from './fold.ts';
import { TRUST_LIMITS as LIMITS } from './limits.ts';
import type { TrustProfile } from './profiles.ts';

/** A peer's trust history. `base` is the state before `events`, which is `NEW_STATE` for a new history. */
export interface TrustHistory {
  readonly base: TrustState;
  readonly events: readonly TrustEvent[];
}

/** The history at first contact. */
export const NEW_HISTORY: TrustHistory = { base: NEW_STATE, events: [] };

/**
 * Returns the history with one more event, which is merged into the last event if they are of the same run. At the size
 * limit, the older half of the events is folded into the base.
 */
export function appendEvent(history: TrustHistory, event: TrustEvent, profile: TrustProfile): TrustHistory {
  const last = history.events.at(-1);
  const merged = last === undefined ? undefined : mergedRun(last, event);
  const events = merged === undefined ? [...history.events, event] : [...history.events.slice(0, -1), merged];
  if (events.length <= LIMITS.historyEventsMax) return { base: history.base, events };
  const keep = Math.floor(LIMITS.historyEventsMax / 2);
  const base = foldEvents(history.base, events.slice(0, -keep), profile);
  // The base does not record that its breaks were resolved, so the `settled` event is kept. With a clear standing it
  // changes no score.
  const newest = events.slice(0, -keep).findLast(changesSuspension);
  const settled = newest?.kind === 'settled' && base.standing === 'clear' ? [newest] : [];
  return { base, events: [...settled, ...events.slice(-keep)] };
}

/** The break classes that suspend a peer's rights although its standing stays `clear`. */
const SUSPENDING_BREAKS: readonly BreakClass[] = ['SELF', 'SENT'];
/** The least remaining debt at which a suspending break that was folded into the base still suspends the peer. */
const SUSPENDING_DEBT_MICROS = 250_000;

/**
 * Returns the class of the newest suspending break (SELF or SENT) that the owner has not resolved, or null if there is
 * none.
 */
export function unsettledBreak({ base, events }: TrustHistory): BreakClass | null {
  const newest = events.findLast(changesSuspension);
  if (newest !== undefined) return newest.kind === 'break' ? newest.class : null;
  return (
    SUSPENDING_BREAKS.find(
      (name) => (base.counts[name] ?? 0) > 0 && presentDebtMicros(base) >= SUSPENDING_DEBT_MICROS,
    ) ?? null
  );
}

function changesSuspension(event: TrustEvent): boolean {
  return event.kind === 'settled' || (event.kind === 'break' && SUSPENDING_BREAKS.includes(event.class));
}

export function foldHistory(history: TrustHistory, profile: TrustProfile): TrustState {
  return foldEvents(history.base, history.events, profile);
}

function foldEvents(base: TrustState, events: readonly TrustEvent[], profile: TrustProfile): TrustState {
  let state = base;
  for (const event of events) state = applyEvent(state, event, profile);
  return state;
}

function mergedRun(last: TrustEvent, event: TrustEvent): TrustEvent | undefined {
  if (
    last.kind === 'credited' &&
    event.kind === 'credited' &&
    last.frames === event.frames &&
    last.slotMs === event.slotMs
  )
    return { ...last, slots: last.slots + event.slots };
  if (last.kind === 'connected' && event.kind === 'connected') return { kind: 'connected', ms: last.ms + event.ms };
  if (last.kind === 'absent' && event.kind === 'absent') return { kind: 'absent', ms: last.ms + event.ms };
  return undefined;
}
