import { setTimeout as sleep } from 'node:timers/promises';

/** Repeats a step until `signal` aborts or the step returns null. Otherwise the step returns the delay before the next one. It must not throw. */
export class Loop {
  readonly ended: Promise<void>;
  #woken = new AbortController();

  constructor(step: () => Promise<number | null>, signal: AbortSignal) {
    signal.addEventListener('abort', this.wake);
    this.ended = Promise.resolve().then(async () => {
      while (!signal.aborted) {
        this.#woken = new AbortController();
        const delayMs = await step();
        if (delayMs === null) break;
        await sleep(delayMs, undefined, { signal: this.#woken.signal }).catch(() => undefined); // woken
      }
      signal.removeEventListener('abort', this.wake);
    });
  }

  /** Skips the current or the next delay. */
  readonly wake = (): void => this.#woken.abort();
}
