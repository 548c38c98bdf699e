/** Turns the border's task calls into promises, on the gateway. */
import { SECOND } from '#core/time/time.ts';
import type { BorderEffects, BorderInput, CallResult } from '#mesh/border/step.ts';

/** The timeout of a task call to another mesh. It is shorter than the time that a member waits for the gateway. */
const CALL_MS_MAX = 12 * SECOND;

/** Handles a task call from the mesh whose identity is `site`. That mesh never learns why a handler failed. */
export type SiteCallHandler = (site: string, body: Uint8Array) => Promise<Uint8Array>;

type Input = (input: BorderInput) => void;

export class SiteCalls {
  handler: SiteCallHandler | undefined;
  readonly #waiting = new Map<number, (result: CallResult) => void>();
  #tickets = 0;

  async send(site: string, body: Uint8Array, input: Input): Promise<CallResult> {
    this.#tickets += 1;
    const ticket = this.#tickets;
    const { promise, resolve } = Promise.withResolvers<CallResult>();
    const timer = setTimeout(resolve, CALL_MS_MAX, 'unreachable').unref();
    this.#waiting.set(ticket, resolve);
    try {
      input({ kind: 'call', site, ticket, body });
      return await promise;
    } finally {
      clearTimeout(timer);
      this.#waiting.delete(ticket);
    }
  }

  perform({ calls, results }: BorderEffects, input: Input): void {
    for (const { ticket, result } of results) this.#waiting.get(ticket)?.(result);
    for (const { connection, id, site, body } of calls)
      void Promise.resolve(this.handler?.(site, body) ?? null)
        .catch(() => null)
        .then((response) => input({ kind: 'respond', connection, id, body: response }));
  }
}
