/** `platform.policy`: applies the pure rules of this folder to what this node knows (docs/internals/authority.md#the-policy). */
import { Fault } from '#core/errors/fault.ts';
import type { Touch } from '../contract/effects.ts';
import type { Principal } from '../contract/principal.ts';
import { type Facts, refusalOf } from './touches.ts';

export class Policy {
  readonly #facts: Facts;

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  /**
   * Throws unless the principal may use all these resources. The dispatcher calls it; a handler does so only for
   * resources that it discovers while it works.
   */
  check(by: Principal, touches: readonly Touch[]): void {
    const refusals = touches.flatMap((touch) => refusalOf(by, touch, this.#facts) ?? []);
    const [first] = refusals;
    if (first === undefined) return;
    // One approval must cover the whole call, so none is offered if a part needs a key.
    const rights = refusals.flatMap(({ lacking }) => lacking?.rights ?? []);
    throw (
      refusals.find(({ lacking }) => lacking === undefined) ??
      new Fault(first, first.message, { losses: first.losses, lacking: { rights } })
    );
  }

  /** Whether the principal may use the resource. Use it in a handler that skips what the caller may not touch. */
  allows(by: Principal, touch: Touch): boolean {
    return refusalOf(by, touch, this.#facts) === undefined;
  }

  actsAsAdmin(by: Principal): boolean {
    return this.#facts.actsAsAdmin(by);
  }

  /**
   * Sets `isManager` if the principal is a browser paired as a manager. A request from another node does not carry that
   * flag.
   */
  withManagerRights(by: Principal): Principal {
    return this.#facts.isPairedManager(by) ? { ...by, isManager: true } : by;
  }
}
