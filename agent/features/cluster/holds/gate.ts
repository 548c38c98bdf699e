/** Decides whether a change may interrupt this node now, and records which changes wait for which holds. Pure. */
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { Instant, Millis } from '#core/time/time.ts';
import { describeHold } from './public/describe.ts';
import type { Hold } from './hold.ts';
import { HOLD_LIMITS as LIMITS } from './limits.ts';
import type { HoldView, Interruption, Postponement } from './public/schemas.ts';
import type { Rules } from './settings.ts';
import { nextOpening } from './window.ts';

export interface Situation extends Rules {
  /** All holds that programs keep now. */
  readonly holds: readonly Hold[];
  readonly now: Instant;
  readonly zone: string;
}

export interface WaitingChange {
  readonly what: string;
  readonly id: string | undefined;
  readonly app: string | undefined;
  readonly postponement: Postponement;
  /** Monotonic time at which the limit ends the last of the holds that the change waits for. */
  readonly endsAt: Millis;
  /** The monotonic time after which the change counts as abandoned, unless it has been checked again. */
  readonly expiresAt: Millis;
  readonly isOverridden: boolean;
}

const NAMED_HOLDS_MAX = 3;

/**
 * Whether a hold postpones a change of `app`, or of the whole node if `app` is undefined. A program on the host may use
 * any app, so its hold postpones every change.
 */
function concerns(hold: Hold, app: string | undefined): boolean {
  return app === undefined || hold.app === null || hold.app === app;
}

export class Gate {
  /** For each hold's ID, the monotonic time at which a change first waited for it. The limit counts from then. */
  readonly #firstWaits = new Map<string, Millis>();
  readonly #overriddenHolds = new Set<string>();
  /** The postponed changes, keyed by `Interruption.what`. */
  readonly #waiting = new Map<string, WaitingChange>();

  /**
   * Returns why a change must wait, or null if it may proceed. Records the change as waiting, unless it is a preview.
   */
  check(interruption: Interruption, situation: Situation): Postponement | null {
    const { what, id, app, isUnattended, isPreview } = interruption;
    const { now, limitMs } = situation;
    this.#forgetEnded(situation);
    if (this.#isOverridden(interruption)) return null;
    const closed = isUnattended === true ? closedWindow(situation) : null;
    const holds = closed === null ? this.#activeHolds(app, situation) : [];
    const postponement = closed ?? postponementFor(holds);
    if (isPreview === true) return postponement;
    this.#waiting.delete(what);
    if (postponement === null) return null;

    for (const hold of holds) this.#firstWaits.set(hold.id, this.#firstWaits.get(hold.id) ?? now.mono);
    const endsAt = Math.max(now.mono, ...holds.map((hold) => (this.#firstWaits.get(hold.id) ?? now.mono) + limitMs));
    const expiresAt = now.mono + postponement.retryMs + LIMITS.overdueMs;
    if (this.#waiting.size < LIMITS.waitingMax)
      this.#waiting.set(what, { what, id, app, postponement, endsAt, expiresAt, isOverridden: false });
    return postponement;
  }

  /** Forgets a change that was cancelled or is complete, and its override. */
  withdraw(what: string): void {
    this.#waiting.delete(what);
  }

  waiting(now: Millis): readonly WaitingChange[] {
    return [...this.#waiting.values()].filter(({ expiresAt, isOverridden }) => !isOverridden && now <= expiresAt);
  }

  views(situation: Situation): HoldView[] {
    return situation.holds.map((hold) => this.#viewOf(hold, situation));
  }

  /**
   * Ends the present holds, and lets the changes that wait now proceed, also outside the window. Later holds count
   * again. With `app`, the holds and changes of other apps and of the host stay.
   */
  override(
    { app, dryRun }: { readonly app?: string | undefined; readonly dryRun: boolean },
    situation: Situation,
  ): { holds: string[]; changes: string[] } {
    const isChosen = (each: Hold | WaitingChange): boolean => app === undefined || each.app === app;
    const holds = this.#activeHolds(undefined, situation).filter(isChosen);
    const changes = this.waiting(situation.now.mono).filter(isChosen);
    if (!dryRun) {
      for (const { id } of holds) this.#overriddenHolds.add(id);
      for (const change of changes) this.#waiting.set(change.what, { ...change, isOverridden: true });
    }
    return { holds: holds.map(describeHold), changes: changes.map(({ what }) => what) };
  }

  /**
   * Whether the owner has let this very change proceed. It then also passes a lock that its program has taken again,
   * since the program could otherwise defeat every override. Not each of a change's checks knows its ID.
   */
  #isOverridden({ what, id }: Interruption): boolean {
    const known = this.#waiting.get(what);
    if (known?.isOverridden !== true) return false;
    this.#waiting.set(what, { ...known, id: known.id ?? id });
    return id === undefined || id === (known.id ?? id);
  }

  #activeHolds(app: string | undefined, situation: Situation): readonly Hold[] {
    return situation.holds.filter((hold) => concerns(hold, app) && this.#viewOf(hold, situation).state === 'active');
  }

  #viewOf({ id, app, holder }: Hold, { now, limitMs }: Situation): HoldView {
    const firstWait = this.#firstWaits.get(id);
    const leftMs = limitMs - (now.mono - (firstWait ?? now.mono));
    if (this.#overriddenHolds.has(id)) return { app, holder, state: 'overridden', endsInMs: null };
    if (leftMs <= 0) return { app, holder, state: 'expired', endsInMs: null };
    const isCountingDown = firstWait !== undefined && Number.isFinite(leftMs);
    return { app, holder, state: 'active', endsInMs: isCountingDown ? Math.round(leftMs) : null };
  }

  #forgetEnded({ holds, now }: Situation): void {
    const present = new Set(holds.map(({ id }) => id));
    for (const id of this.#firstWaits.keys()) if (!present.has(id)) this.#firstWaits.delete(id);
    for (const id of this.#overriddenHolds) if (!present.has(id)) this.#overriddenHolds.delete(id);
    for (const { what, expiresAt } of this.#waiting.values()) if (now.mono > expiresAt) this.#waiting.delete(what);
  }
}

function closedWindow({ window, now, zone }: Situation): Postponement | null {
  const opensAt = window === undefined ? now.wall : nextOpening(window, now.wall, zone);
  if (opensAt === now.wall) return null;
  return {
    reason: 'window',
    text: `the weekly window, which opens at ${formatTimestamp(opensAt)}`,
    opensAt,
    retryMs: Math.min(Math.ceil(opensAt - now.wall), LIMITS.windowRetryMs),
  };
}

function postponementFor(holds: readonly Hold[]): Postponement | null {
  if (holds.length === 0) return null;
  const names = holds.slice(0, NAMED_HOLDS_MAX).map(describeHold);
  if (holds.length > NAMED_HOLDS_MAX) names.push(`${String(holds.length - NAMED_HOLDS_MAX)} more`);
  const text = `the ${holds.length === 1 ? 'hold' : 'holds'} of ${names.join(' and ')}`;
  return { reason: 'hold', text, opensAt: null, retryMs: LIMITS.retryMs };
}
