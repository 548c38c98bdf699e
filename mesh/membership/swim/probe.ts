/**
 * Whom we ask "are you there?", when, and what comes of it: always the one of the view that was neither heard nor asked for
 * the longest, so that nobody waits longer than one round, and who talks anyway is not asked. A probe has four steps:
 * directly, directly, with helpers, with helpers; whoever answers none of them has failed. Broken links and other members'
 * suspicions are looked into at once.
 */
import type { Rng } from '#core/random/random.ts';
import { type Millis, NEVER } from '#core/time/time.ts';
import { SWIM_LIMITS as LIMITS } from './limits.ts';
import { Steadiness } from './steadiness.ts';

const STEPS = 4;
/** In the place of a number: the last question was answered. */
const ANSWERED = 0;

interface Round {
  readonly number: number;
  /** Steps done. */
  steps: number;
  nextAt: Millis;
  readonly helpers: Set<string>;
  /** Helpers that said that it answers them neither. */
  readonly nacks: Set<string>;
  /** When the first helper was asked, and whether the first of those answers took longer than a step. */
  askedAt: Millis;
  isSlow: boolean;
  /** Somebody else suspects it and has asked helpers: four direct questions, in half the time. */
  readonly confirms: boolean;
  /** Its connection broke and was refused again: helpers are asked at once, and their nacks suffice. */
  refused: boolean;
}

/** What a step asks for. */
export interface ProbeStep {
  readonly target: string;
  readonly number: number;
  /** Ask helpers, too. */
  readonly indirect: boolean;
}

/** What a round came to. */
export interface ProbeFailure {
  readonly target: string;
  /** Whether helpers were asked. */
  readonly wasIndirect: boolean;
  /** Helpers that do not reach it either. */
  readonly witnesses: readonly string[];
  readonly refused: boolean;
  /** Their word was so long on its way that they cannot have had an answer when they gave it. */
  readonly isSlow: boolean;
}

export class Prober {
  readonly #rng: Rng;
  readonly #rounds = new Map<string, Round>();
  /** The last round with each of the view. */
  readonly #asked = new Map<string, { readonly number: number; readonly at: Millis }>();
  readonly #steadiness = new Steadiness();
  /** How long each of the view takes to answer, smoothed. */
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

  /** Whether this member is being asked. */
  isProbing(target: string): boolean {
    return this.#rounds.has(target);
  }

  /** Look into this member now. @param confirms somebody else suspects it and has asked helpers */
  begin(target: string, now: Millis, confirms = false): void {
    if (this.#rounds.has(target) || this.#rounds.size >= LIMITS.roundsMax) return;
    // Rounds have even numbers, probes for others odd ones: an answer says which it is for.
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

  /** No longer of interest. */
  drop(target: string): void {
    this.#rounds.delete(target);
  }

  /** Asked on our behalf. */
  asked(target: string, helper: string): void {
    this.#rounds.get(target)?.helpers.add(helper);
  }

  /** Something came from the target itself; whether it was being probed. */
  heard(target: string): boolean {
    return this.#rounds.delete(target);
  }

  /** The target itself answers: over a slow line it is asked again later. Whether its answers are late too often. */
  timed(number: number, from: string, now: Millis): boolean {
    const asked = this.#asked.get(from);
    if (asked?.number !== number) return false;
    this.#asked.set(from, { number: ANSWERED, at: asked.at });
    this.#steadiness.answered(from, now - asked.at);
    const sample = Math.min(LIMITS.probePeriodMs, now - asked.at);
    const known = this.#roundTrips.get(from) ?? sample;
    this.#roundTrips.set(from, known + (sample - known) / 4);
    return this.#steadiness.isShaky(from);
  }

  /** An answer to probe `number` from the target or from a helper; the target, where it settles a round. */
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

  /** The target's host refuses connections: only others could still reach it. */
  refused(target: string, now: Millis): void {
    const round = this.#rounds.get(target);
    if (round === undefined || round.refused) return;
    round.refused = true;
    round.steps = Math.max(round.steps, STEPS / 2);
    round.nextAt = now;
  }

  /** All helpers there are have been asked; where there are none, a refusal is the last word. */
  askedAll(target: string, now: Millis): void {
    const round = this.#rounds.get(target);
    if (round !== undefined && round.helpers.size > 0) round.askedAt = Math.min(round.askedAt, now);
    if (round?.refused === true && round.nacks.size >= round.helpers.size) end(round, now);
  }

  /** Due steps and failures. @param view whom to probe @param heardAt when a member was heard; undefined for who is not to be asked @param multiplier of all waiting */
  tick(
    now: Millis,
    view: readonly string[],
    heardAt: (id: string) => Millis | undefined,
    multiplier: number,
  ): { steps: readonly ProbeStep[]; failures: readonly ProbeFailure[] } {
    if (now >= this.#nextAt) {
      this.#nextAt = now + LIMITS.probePeriodMs * multiplier;
      const target = this.#nextTarget(view, heardAt, now);
      if (target !== undefined) {
        if ((this.#asked.get(target)?.number ?? ANSWERED) !== ANSWERED) this.#steadiness.answered(target, Number.POSITIVE_INFINITY);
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
        failures.push({ target, wasIndirect: round.helpers.size > 0, witnesses: [...round.nacks], refused: round.refused, isSlow: round.isSlow });
        continue;
      }
      steps.push({ target, number: round.number, indirect: round.steps >= STEPS / 2 && (!round.confirms || round.refused) });
      round.steps += 1;
      // 1.5 round trips, so that who is far away is not asked twice each time.
      const wait = Math.max(LIMITS.probeStepMs / (round.confirms ? 2 : 1), 1.5 * (this.#roundTrips.get(target) ?? 0));
      round.nextAt = now + wait * multiplier;
    }
    return { steps, failures };
  }

  /** Whom to keep an eye on has changed. */
  viewChanged(view: readonly string[]): void {
    const present = new Set(view);
    this.#steadiness.keep(present);
    for (const known of [this.#asked, this.#roundTrips]) for (const id of known.keys()) if (!present.has(id)) known.delete(id);
  }

  /** In random order, so that those who start together do not all ask the same one. */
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

/** A copy in random order. */
export function shuffled(ids: readonly string[], rng: Rng): string[] {
  const out = [...ids];
  for (let index = out.length - 1; index > 0; index -= 1) {
    const other = Math.floor(rng.next() * (index + 1));
    const [a, b] = [out[index], out[other]];
    if (a !== undefined && b !== undefined) [out[index], out[other]] = [b, a];
  }
  return out;
}

/** Probes made for others. */
export class Relays {
  readonly #relays = new Map<number, { readonly asker: string; readonly number: number; readonly target: string; nackAt: Millis; readonly until: Millis }>();
  #number = 1;

  get wakeAt(): Millis {
    let earliest: Millis = NEVER;
    for (const { nackAt, until } of this.#relays.values()) earliest = Math.min(earliest, nackAt, until);
    return earliest;
  }

  /** Take a question on; the number of our own probe. Undefined where there are too many. */
  add(asker: string, number: number, target: string, now: Millis, multiplier: number): number | undefined {
    for (const [own, relay] of this.#relays) if (relay.asker === asker && relay.number === number) return own;
    if (this.#relays.size >= LIMITS.relaysMax) return undefined;
    this.#number += 2;
    const wait = LIMITS.probeStepMs * multiplier;
    this.#relays.set(this.#number, { asker, number, target, nackAt: now + wait / 2, until: now + 2 * wait });
    return this.#number;
  }

  /** Whom to bring the good news of `from`, which answered `number` or said anything at all (undefined). */
  answered(from: string, number: number | undefined): readonly { readonly asker: string; readonly number: number }[] {
    const found = [...this.#relays].filter(([own, { target }]) => target === from && (number === undefined || own === number));
    for (const [own] of found) this.#relays.delete(own);
    return found.map(([, { asker, number: theirs }]) => ({ asker, number: theirs }));
  }

  /** It cannot be reached from here; whom to tell at once. */
  refused(target: string): readonly { readonly asker: string; readonly number: number }[] {
    const found = [...this.#relays].filter(([, relay]) => relay.target === target);
    for (const [own] of found) this.#relays.delete(own);
    return found.map(([, { asker, number }]) => ({ asker, number }));
  }

  /** Waiting for a link to this member. */
  numbersFor(target: string): readonly number[] {
    return [...this.#relays].filter(([, relay]) => relay.target === target).map(([own]) => own);
  }

  /** Askers to tell that there is no answer yet. */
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
