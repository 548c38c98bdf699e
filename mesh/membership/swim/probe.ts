/**
 * Schedules probes. The target is always the member that was neither heard nor probed for the longest, so no member
 * waits more than one round and active members are skipped. A probe has two direct and two indirect steps, and fails if
 * no step gets a response. A broken link or another member's suspicion triggers a probe at once.
 */
import type { Rng } from '#core/random/random.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { SWIM_LIMITS as LIMITS } from './limits.ts';
import { LatenessTracker } from './lateness.ts';

const STEPS = 4;
/**
 * The longest step that poor local health can cause. A slow round trip and poor health often have the same cause, and
 * their product would leave a dead member up for a minute.
 */
const UNHEALTHY_STEP_MS_MAX = LIMITS.probeStepMs * (1 + LIMITS.healthMax);
/** The value stored in place of a probe's number once the probe has had its response. */
const ANSWERED = 0;

interface Round {
  readonly number: number;
  steps: number;
  nextAt: Millis;
  readonly helpers: Set<string>;
  /** The helpers that reported no response from the target either. */
  readonly nacks: Set<string>;
  /** When the first helper was asked. `isSlow` is whether the first nack then took longer than one step. */
  askedAt: Millis;
  isSlow: boolean;
  /**
   * Whether the probe checks another member's suspicion. Such a probe has four direct steps, in half the usual time.
   */
  readonly confirms: boolean;
  /**
   * Whether the target's connection broke and the redial was refused. Helpers are then asked at once, and their nacks
   * end the probe.
   */
  refused: boolean;
}

export interface ProbeStep {
  readonly target: string;
  readonly number: number;
  /** Whether helpers are also asked to probe the target. */
  readonly indirect: boolean;
}

export interface ProbeFailure {
  readonly target: string;
  /** Whether helpers were asked. */
  readonly wasIndirect: boolean;
  /** The helpers that could not reach the target either. */
  readonly witnesses: readonly string[];
  readonly refused: boolean;
  /**
   * Whether the helpers' nacks took so long that the helpers probably sent them before the target's response could have
   * reached them.
   */
  readonly isSlow: boolean;
}

export class Prober {
  readonly #rng: Rng;
  readonly #rounds = new Map<string, Round>();
  /** The last probe of each member in the view. */
  readonly #asked = new Map<string, { readonly number: number; readonly at: Millis }>();
  readonly #lateness = new LatenessTracker();
  /** Each member's smoothed round-trip time. */
  readonly #roundTrips = new Map<string, Millis>();
  #nextAt: Millis;
  #number = 0;

  constructor(rng: Rng, now: Millis) {
    this.#rng = rng;
    // Nodes that start together do not probe together.
    this.#nextAt = now + rng.next() * LIMITS.probePeriodMs;
  }

  get wakeAt(): Millis {
    let earliest = this.#nextAt;
    for (const { nextAt } of this.#rounds.values()) earliest = Math.min(earliest, nextAt);
    return earliest;
  }

  /**
   * Starts probing a member now.
   * @param confirms whether another member suspects the target, and has already asked helpers
   */
  begin(target: string, now: Millis, confirms = false): void {
    if (this.#rounds.has(target) || this.#rounds.size >= LIMITS.roundsMax) return;
    // This node's own probes have even numbers and relayed probes odd numbers, so a response identifies its kind of
    // probe.
    this.#number += 2;
    this.#rounds.set(target, {
      number: this.#number,
      steps: 0,
      nextAt: now,
      helpers: new Set(),
      nacks: new Set(),
      askedAt: NEVER,
      isSlow: false,
      confirms,
      refused: false,
    });
  }

  /** Cancels the probe of a member. */
  drop(target: string): void {
    this.#rounds.delete(target);
  }

  /** Records a helper that was asked. */
  asked(target: string, helper: string): void {
    this.#rounds.get(target)?.helpers.add(helper);
  }

  /** Ends the probe of a member that was heard. Returns whether a probe was in progress. */
  heard(target: string): boolean {
    return this.#rounds.delete(target);
  }

  /** Records the round-trip time of the target's response. Returns whether the target's responses are often late. */
  timed(number: number, from: string, now: Millis): boolean {
    const asked = this.#asked.get(from);
    if (asked?.number !== number) return false;
    this.#asked.set(from, { number: ANSWERED, at: asked.at });
    this.#lateness.answered(from, now - asked.at);
    const sample = Math.min(LIMITS.probePeriodMs, now - asked.at);
    const known = this.#roundTrips.get(from) ?? sample;
    this.#roundTrips.set(from, known + (sample - known) / 4);
    return this.#lateness.isShaky(from);
  }

  /**
   * Handles a response to probe `number` from the target or a helper. Returns the target if this ends a probe,
   * otherwise undefined.
   */
  answered(number: number, from: string): string | undefined {
    const target = this.#targetOf(number);
    const round = target === undefined ? undefined : this.#rounds.get(target);
    if (target === undefined || round === undefined || (from !== target && !round.helpers.has(from))) return undefined;
    this.#rounds.delete(target);
    return target;
  }

  nacked(number: number, from: string, now: Millis): void {
    const target = this.#targetOf(number);
    const round = target === undefined ? undefined : this.#rounds.get(target);
    if (round?.helpers.has(from) !== true) return;
    if (round.nacks.size === 0) round.isSlow = now - round.askedAt > LIMITS.probeStepMs;
    round.nacks.add(from);
    if (round.refused && round.nacks.size === round.helpers.size) end(round, now);
  }

  /**
   * Records that the target's host refused the connection, and skips to the indirect steps, because only helpers could
   * still reach the target.
   */
  refused(target: string, now: Millis): void {
    const round = this.#rounds.get(target);
    if (round === undefined || round.refused) return;
    round.refused = true;
    round.steps = Math.max(round.steps, STEPS / 2);
    round.nextAt = now;
  }

  /** Records that all helpers were asked. If there are none, a refused connection is final. */
  askedAll(target: string, now: Millis): void {
    const round = this.#rounds.get(target);
    if (round !== undefined && round.helpers.size > 0) round.askedAt = Math.min(round.askedAt, now);
    if (round?.refused === true && round.nacks.size >= round.helpers.size) end(round, now);
  }

  /**
   * Returns the due steps and failures.
   * @param heardAt returns when a member was last heard, or undefined if it must not be probed
   * @param multiplier the factor for all timeouts
   * @param congestion the factor that network congestion alone requires
   */
  tick(
    now: Millis,
    view: readonly string[],
    heardAt: (id: string) => Millis | undefined,
    multiplier: number,
    congestion = 1,
  ): { steps: readonly ProbeStep[]; failures: readonly ProbeFailure[] } {
    if (now >= this.#nextAt) {
      this.#nextAt = now + LIMITS.probePeriodMs * multiplier;
      const target = this.#nextTarget(view, heardAt, now);
      if (target !== undefined) {
        if ((this.#asked.get(target)?.number ?? ANSWERED) !== ANSWERED)
          this.#lateness.answered(target, Number.POSITIVE_INFINITY);
        this.begin(target, now);
        this.#asked.set(target, { number: this.#number, at: now });
      }
    }
    const steps: ProbeStep[] = [];
    const failures: ProbeFailure[] = [];
    for (const [target, round] of this.#rounds) {
      if (now < round.nextAt) continue;
      if (round.steps === STEPS) {
        this.#rounds.delete(target);
        failures.push({
          target,
          wasIndirect: round.helpers.size > 0,
          witnesses: [...round.nacks],
          refused: round.refused,
          isSlow: round.isSlow,
        });
        continue;
      }
      steps.push({
        target,
        number: round.number,
        indirect: round.steps >= STEPS / 2 && (!round.confirms || round.refused),
      });
      round.steps += 1;
      // Wait 1.5 round trips, so that a distant member is not probed twice each time.
      const wait = Math.max(LIMITS.probeStepMs / (round.confirms ? 2 : 1), 1.5 * (this.#roundTrips.get(target) ?? 0));
      const waitMax = Math.max(UNHEALTHY_STEP_MS_MAX, wait * congestion);
      round.nextAt = now + Math.min(wait * multiplier, waitMax);
    }
    return { steps, failures };
  }

  /** Sets the members to monitor. */
  viewChanged(view: readonly string[]): void {
    const present = new Set(view);
    this.#lateness.keep(present);
    for (const known of [this.#asked, this.#roundTrips])
      for (const id of known.keys()) if (!present.has(id)) known.delete(id);
  }

  /**
   * Returns the member that was neither heard nor probed for the longest, if that is at least one probe period. Ties
   * are broken at random, so that nodes that start together do not all choose the same target.
   */
  #nextTarget(view: readonly string[], heardAt: (id: string) => Millis | undefined, now: Millis): string | undefined {
    let oldest: Millis = now - LIMITS.probePeriodMs;
    let target: string | undefined;
    for (const id of shuffled(view, this.#rng)) {
      const heard = heardAt(id);
      if (heard === undefined || this.#rounds.has(id)) continue;
      const at = Math.max(heard, this.#asked.get(id)?.at ?? Number.NEGATIVE_INFINITY);
      if (at > oldest || (at === oldest && target !== undefined)) continue;
      oldest = at;
      target = id;
    }
    return target;
  }

  #targetOf(number: number): string | undefined {
    for (const [target, round] of this.#rounds) if (round.number === number) return target;
    return undefined;
  }
}

function end(round: Round, now: Millis): void {
  round.steps = STEPS;
  round.nextAt = now;
}

/** Returns a copy of `ids` in random order. */
export function shuffled(ids: readonly string[], rng: Rng): string[] {
  const out = [...ids];
  for (let index = out.length - 1; index > 0; index -= 1) {
    const other = Math.floor(rng.next() * (index + 1));
    const a = out[index];
    const b = out[other];
    if (a !== undefined && b !== undefined) {
      out[index] = b;
      out[other] = a;
    }
  }
  return out;
}

/** The indirect probes that this node makes on behalf of other members. */
export class Relays {
  readonly #relays = new Map<
    number,
    { readonly asker: string; readonly number: number; readonly target: string; nackAt: Millis; readonly until: Millis }
  >();
  #number = 1;

  get wakeAt(): Millis {
    let earliest: Millis = NEVER;
    for (const { nackAt, until } of this.#relays.values()) earliest = Math.min(earliest, nackAt, until);
    return earliest;
  }

  /** Accepts an indirect probe. Returns its local number, or undefined if there are too many. */
  add(asker: string, number: number, target: string, now: Millis, multiplier: number): number | undefined {
    for (const [own, relay] of this.#relays) if (relay.asker === asker && relay.number === number) return own;
    if (this.#relays.size >= LIMITS.relaysMax) return undefined;
    this.#number += 2;
    const wait = LIMITS.probeStepMs * multiplier;
    this.#relays.set(this.#number, { asker, number, target, nackAt: now + wait / 2, until: now + 2 * wait });
    return this.#number;
  }

  /**
   * Completes the relayed probes of `from`, and returns the requesters to notify. With `number`, only that probe is
   * completed; undefined means that any message arrived.
   */
  answered(from: string, number: number | undefined): readonly { readonly asker: string; readonly number: number }[] {
    const found = [...this.#relays].filter(
      ([own, { target }]) => target === from && (number === undefined || own === number),
    );
    for (const [own] of found) this.#relays.delete(own);
    return found.map(([, { asker, number: theirs }]) => ({ asker, number: theirs }));
  }

  /** Ends the relayed probes of a target that refused the connection, and returns the requesters to notify. */
  refused(target: string): readonly { readonly asker: string; readonly number: number }[] {
    const found = [...this.#relays].filter(([, relay]) => relay.target === target);
    for (const [own] of found) this.#relays.delete(own);
    return found.map(([, { asker, number }]) => ({ asker, number }));
  }

  /** Returns the numbers of the relayed probes that wait for a link to this member. */
  numbersFor(target: string): readonly number[] {
    return [...this.#relays].filter(([, relay]) => relay.target === target).map(([own]) => own);
  }

  /** Expires relayed probes, and returns the requesters to which a nack is now due. */
  tick(now: Millis): readonly { readonly asker: string; readonly number: number }[] {
    const nacks: { readonly asker: string; readonly number: number }[] = [];
    for (const [own, relay] of this.#relays) {
      if (now >= relay.nackAt) {
        nacks.push({ asker: relay.asker, number: relay.number });
        relay.nackAt = NEVER;
      }
      if (now >= relay.until) this.#relays.delete(own);
    }
    return nacks;
  }
}
