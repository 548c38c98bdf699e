/** Tracks how long each node has worked, and how often it has failed, so that no app returns to a node that keeps failing. Pure. */
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';

/** `paused`: the node is out of service for a reason that is no failure, such as a reboot or a drain. */
export type Observation = 'working' | 'paused' | 'failed';

interface History {
  /** Undefined unless the node works. */
  workingSince: number | undefined;
  /**
   * True once the node has worked for `steadyMsMin` since its last failure. Only then does a failure count, so that one
   * outage counts once, even if a late report or the node's boot makes it look online for a moment.
   */
  hasWorked: boolean;
  failedAt: readonly number[];
}

export class Steadiness {
  readonly #histories = new Map<string, History>();

  /** Call this in every round. `now` is monotonic. */
  observe(node: string, observation: Observation, now: number): void {
    const history = this.#histories.get(node) ?? { workingSince: undefined, hasWorked: false, failedAt: [] };
    this.#histories.set(node, history);
    if (now - (history.workingSince ?? now) >= LIMITS.steadyMsMin) history.hasWorked = true;
    if (observation === 'failed' && history.hasWorked)
      history.failedAt = [...history.failedAt.filter((at) => now - at < LIMITS.failureMemoryMs), now];
    if (observation === 'failed') history.hasWorked = false;
    history.workingSince = observation === 'working' ? (history.workingSince ?? now) : undefined;
  }

  /** Each recent failure after the first makes the time for which the node must work four times as long. */
  of(node: string, now: number): 'settling' | 'unsteady' | 'steady' {
    const { workingSince = now, failedAt = [] } = this.#histories.get(node) ?? {};
    const repeats = Math.max(0, failedAt.filter((at) => now - at < LIMITS.failureMemoryMs).length - 1);
    if (now - workingSince >= Math.min(LIMITS.steadyMsMin * 4 ** repeats, LIMITS.steadyMsMax)) return 'steady';
    return repeats === 0 ? 'settling' : 'unsteady';
  }
}
