/** Caches the current metric values of all nodes, and requests them only when a client reads them. */
import type { OutputOf, Rpc } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { METRICS_LIMITS as LIMITS } from './limits.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';

type Answer = OutputOf<Rpc['metrics.read']> & { readonly at: number };

interface NodeAnswer {
  readonly node: NodeView;
  readonly answer: Answer | undefined;
  readonly stale: boolean;
}

export class CurrentValues {
  readonly #platform: Platform;
  readonly #answers = new Map<string, Answer>();
  readonly #requests = new Map<string, Promise<void>>();

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /**
   * Returns every node's latest values, after waiting at most `waitMs` for fresh ones. A slower request continues, and
   * serves the next caller.
   */
  async read(waitMs: number, skipRemote = false): Promise<readonly NodeAnswer[]> {
    const { members } = this.#platform;
    const ageOf = (aid: string): number => Math.abs(systemClock.wall() - (this.#answers.get(aid)?.at ?? 0));
    const due = members
      .online()
      .filter((node) => !skipRemote || !isRemote(node))
      .filter(({ aid }) => ageOf(aid) >= LIMITS.currentMs / 2);
    await Promise.race([
      Promise.all(due.map(({ aid }) => this.#request(aid))),
      systemClock.sleep(waitMs, { ref: false }),
    ]);
    return members.list().map((node) => ({
      node,
      answer: this.#answers.get(node.aid),
      stale: (!node.self && node.liveness !== 'up') || ageOf(node.aid) > LIMITS.sampleMs,
    }));
  }

  #request(aid: string): Promise<void> {
    const { rpc, signal } = this.#platform;
    const request =
      this.#requests.get(aid) ??
      rpc
        .call(aid, 'metrics.read', {}, { signal, timeoutMs: LIMITS.peerTimeoutMs })
        .then((answer) => void this.#answers.set(aid, { ...answer, at: systemClock.wall() }))
        .catch(() => undefined) // The node is reported as stale.
        .finally(() => this.#requests.delete(aid));
    this.#requests.set(aid, request);
    return request;
  }
}
