/**
 * Restarts the replica of a global service when a new name or label of its node changes its variables. Until the holds
 * permit that, the replica keeps its earlier variables, so that the repair of one container replaces no other.
 */
import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { Holds } from '#agent/features/cluster/holds/contract.ts';
import { interruptionByRestart } from '#agent/features/cluster/holds/public/interruptions.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { LONG_ROUNDS } from '#agent/platform/health/health.ts';
import { matches } from '../cluster/nodes.ts';
import type { Assignment } from '../records/records.ts';
import type { Replica } from './replica.ts';

export class LabelRestarts {
  readonly #platform: Platform;
  readonly #holds: Holds;
  /** The assignment with which each waiting replica will restart. */
  readonly #pending = new WeakMap<Replica, Assignment>();
  /** The replicas for which `#restartWhenFree` runs, or will be repeated after a failure. */
  readonly #attended = new WeakSet<Replica>();

  constructor(platform: Platform, holds: Holds) {
    this.#platform = platform;
    this.#holds = holds;
  }

  /** Returns what the replica is assigned now. If `next` changes only the variables, a later restart applies it. */
  defer(replica: Replica, next: Assignment | undefined): Assignment | undefined {
    const { version, variables } = replica.started ?? replica.assignment;
    if (next?.version !== version || isDeepStrictEqual(next.variables, variables)) {
      this.#pending.delete(replica);
      return next;
    }
    const isAboutToBeRemoved = !matches(this.#platform.members.self(), next.spec);
    if (isAboutToBeRemoved) this.#pending.delete(replica);
    else this.#schedule(replica, next);
    return { ...next, variables };
  }

  #schedule(replica: Replica, next: Assignment): void {
    this.#pending.set(replica, next);
    if (this.#attended.has(replica)) return;
    this.#attended.add(replica);
    const loop = this.#platform.health.loop(`restarting ${next.name} with the labels of its node`, LONG_ROUNDS);
    loop.runUntilDone(() => this.#restartWhenFree(replica));
  }

  async #restartWhenFree(replica: Replica): Promise<void> {
    const { members, clock, signal } = this.#platform;
    const restart = interruptionByRestart(replica.assignment.name);
    let id = randomUUID();
    while (this.#pending.has(replica)) {
      const postponement = await this.#holds.check(members.self().aid, { ...restart, id });
      const next = this.#pending.get(replica);
      if (postponement !== null) await clock.sleep(postponement.retryMs, { signal });
      else if (next !== undefined) {
        await replica.restartWith(next);
        id = randomUUID();
        if (this.#pending.get(replica) === next) this.#pending.delete(replica);
      }
    }
    this.#attended.delete(replica);
  }
}
