/** Between a world and its checkers: shows them every change, and keeps what they find. */
import type { Millis } from '#core/time/time.ts';
import type { SwarmEffects } from '#mesh/node/state/step.ts';
import type { Machine } from '../machine.ts';
import type { World } from '../world.ts';
import type { Checker } from './checker.ts';

/** Something that must not be. */
export interface Violation {
  readonly checker: string;
  readonly text: string;
  readonly at: Millis;
}

export class Watch {
  readonly #world: World;
  readonly #checkers: readonly Checker[];
  readonly #stepwise: readonly Checker[];
  readonly #violations: Violation[];

  constructor(world: World, checkers: readonly Checker[], violations: Violation[]) {
    this.#world = world;
    this.#checkers = checkers;
    this.#stepwise = checkers.filter((checker) => checker.onStep !== undefined);
    this.#violations = violations;
  }

  onRun(machine: Machine, how: 'started' | 'remembered'): void {
    for (const checker of this.#checkers) this.#note(checker, checker.onRun?.(machine, how));
  }

  /** Breaks, levels and standings are written down or told in the step in which they change. */
  onStep(machine: Machine, _input: unknown, effects: SwarmEffects): void {
    for (const checker of this.#stepwise) this.#note(checker, checker.onStep?.(machine));
    if (
      effects.events.some(({ severity }) => severity !== 'info') ||
      effects.persist.some(({ kind }) => kind === 'peer')
    )
      this.#look(machine);
  }

  lookAtAll(): void {
    for (const machine of this.#world.machines) this.#look(machine);
  }

  #look(machine: Machine): void {
    const view = machine.run?.view;
    if (view === undefined) return;
    for (const checker of this.#checkers) this.#note(checker, checker.onView?.(machine, view));
  }

  #note(checker: Checker, text: string | undefined): void {
    if (text !== undefined && this.#violations.length < 20)
      this.#violations.push({ checker: checker.name, text, at: this.#world.now });
  }
}
