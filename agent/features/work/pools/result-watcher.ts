/** Waits for results. All waiters of a node share one stream, which is opened again at each new coordinator. */
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { Channel } from './channel.ts';
import { type CoordinatorLink, RETRY_MS } from './coordinator-link.ts';
import type { JobStatus } from './messages.ts';

type Listener = (status: JobStatus) => void;

export class ResultWatcher {
  readonly #platform: Platform;
  readonly #link: CoordinatorLink;
  readonly #listeners = new Map<string, readonly Listener[]>();
  #requests: Channel<string> | undefined;
  #isRunning = false;

  constructor(platform: Platform, link: CoordinatorLink) {
    this.#platform = platform;
    this.#link = link;
  }

  /** Calls `listener` once, with the result of the job whose `jobKey` is `key`. */
  watch(key: string, listener: Listener): void {
    this.#listeners.set(key, [...(this.#listeners.get(key) ?? []), listener]);
    this.#requests?.push(key);
    if (!this.#isRunning) void this.#run();
  }

  unwatch(key: string, listener: Listener): void {
    const others = this.#listeners.get(key)?.filter((other) => other !== listener) ?? [];
    if (others.length > 0) this.#listeners.set(key, others);
    else this.#listeners.delete(key);
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#listeners.size > 0 && !this.#platform.signal.aborted) {
      await this.#follow().catch((error: unknown) =>
        this.#platform.log('debug', `pools: waiting for results: ${messageOf(error)}`),
      );
      this.#requests?.close();
      this.#requests = undefined;
      await systemClock.sleep(2 * RETRY_MS);
    }
    this.#isRunning = false;
  }

  async #follow(): Promise<void> {
    const { node, signal } = this.#link.term();
    this.#requests = new Channel<string>((key) => key.length);
    const upload = this.#requests;
    for (const key of this.#listeners.keys()) upload.push(key);
    for await (const results of this.#platform.streams.open(node, 'pools.results', {}, { upload, signal }))
      for (const [key, status] of results) {
        const listeners = this.#listeners.get(key) ?? [];
        this.#listeners.delete(key);
        for (const listener of listeners) listener(status);
      }
  }
}
