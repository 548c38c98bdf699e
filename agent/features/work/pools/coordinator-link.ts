/** Finds the node that coordinates the pools, and retries requests during a change of coordinator. */
import { setMaxListeners } from 'node:events';
import type { InputOf, OutputOf, Rpc } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { STORE_ERRORS } from '#mesh/store/types.ts';
import { errors } from './errors.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import { COORDINATOR, COORDINATOR_KEY } from './records.ts';

export const RETRY_MS = 100;
const CANDIDATES_MAX = 3;
const WAKE_MS = 400;

/** One node's period as coordinator. */
interface Term {
  readonly node: string;
  /** Aborted when the term ends or this agent stops. */
  readonly signal: AbortSignal;
}

export class CoordinatorLink {
  readonly #platform: Platform;
  #term = new AbortController();

  constructor(platform: Platform) {
    this.#platform = platform;
    const unsubscribe = platform.store.onChange(COORDINATOR_KEY, () => {
      this.#term.abort();
      this.#term = new AbortController();
    });
    platform.signal.addEventListener('abort', () => {
      unsubscribe();
      this.#term.abort();
    });
  }

  /** Returns the current coordinator's term. Throws if no coordinator is elected. */
  term(): Term {
    const node = this.#platform.leader.current(COORDINATOR);
    if (node !== null) {
      setMaxListeners(0, this.#term.signal);
      return { node, signal: this.#term.signal };
    }
    if (this.#platform.node.ownStatus().mesh !== null)
      throw new Fault(errors.noPoolCoordinator, 'no coordinator is elected');
    throw new Fault(errors.noPoolCoordinator, 'this node is not in a mesh', {
      retry: 'never',
      effect: 'Nothing was changed.',
      changedNothing: true,
      next: inTerminal('Run `robonet init` or `robonet join`.'),
    });
  }

  call<Method extends keyof Rpc>(method: Method, input: InputOf<Rpc[Method]>): Promise<OutputOf<Rpc[Method]>> {
    return this.retry(({ node, signal }) => this.#platform.rpc.call(node, method, input, { signal }));
  }

  /** Repeats a request until a coordinator answers it. */
  async retry<Result>(request: (term: Term) => Promise<Result>): Promise<Result> {
    const deadline = systemClock.mono() + LIMITS.unavailableMsMax;
    for (;;) {
      let term: Term | undefined;
      try {
        term = this.term();
        return await request(term);
      } catch (error) {
        if (this.#platform.signal.aborted) throw new Fault(errors.noPoolCoordinator, 'the agent is stopping');
        if (term?.signal.aborted !== true && !isTransient(error)) throw error;
        if (systemClock.mono() > deadline)
          throw new Fault(
            errors.noPoolCoordinator,
            `no coordinator has answered for ${formatDuration(LIMITS.unavailableMsMax)}`,
            { cause: error },
          );
      }
      if (term === undefined) await this.#wakeCandidates();
      await systemClock.sleep(RETRY_MS);
    }
  }

  /**
   * Starts the pools feature on a few nodes that can be elected coordinator, by sending them any call. This is needed
   * if this node may not start work and so cannot be elected, because other nodes become candidates only once pools
   * have been used.
   */
  async #wakeCandidates(): Promise<void> {
    const { members, rpc, store } = this.#platform;
    if (store.local.list('trusted/', { limit: 1 }).entries.length > 0 || members.self().access?.rights.work !== false)
      return;
    const candidates = members.online().filter(({ access }) => access?.rights.work === true);
    // The errors are ignored: the nodes refuse this call until a coordinator is elected, and `retry` reports it if none
    // is.
    await Promise.allSettled(candidates.slice(0, CANDIDATES_MAX).map(({ aid }) => rpc.call(aid, 'pools.list', {})));
    await systemClock.sleep(WAKE_MS);
  }
}

export function isTransient(error: unknown): boolean {
  return (
    isFault(error) &&
    error.retry !== 'never' &&
    error.code !== ERROR_CODE.poolsFull &&
    error.code !== STORE_ERRORS.quota
  );
}
