/** An operator's connections to one member. */
import { Agent, type ClientRequest } from 'node:http';
import type { Duplex } from 'node:stream';

declare module 'node:http' {
  interface Agent {
    /** Gives the request an idle connection, or calls `createConnection`. */
    addRequest(request: ClientRequest, options: unknown): void;
  }
}

/**
 * An HTTP agent that pools an operator's connections to one node. It opens one at a time, and waiting requests take
 * whichever is free first, so a burst of short calls needs few logins.
 */
export class ChannelPool extends Agent {
  readonly #open: () => Promise<Duplex>;
  readonly #waiting: [ClientRequest, unknown][] = [];
  #first: Duplex | undefined;
  #isOpening = false;

  constructor(first: Duplex, open: () => Promise<Duplex>) {
    super({ keepAlive: true });
    this.#first = first;
    this.#open = open;
    this.on('free', () => this.#dispatch());
  }

  override addRequest(request: ClientRequest, options: unknown): void {
    this.#waiting.push([request, options]);
    this.#dispatch();
  }

  override createConnection(
    _options: unknown,
    created?: (error: Error | null, stream: Duplex) => void,
  ): Duplex | undefined {
    const first = this.#first;
    this.#first = undefined;
    if (first?.destroyed === false) return first;
    this.#isOpening = true;
    const settle = (error: unknown, channel?: Duplex): void => {
      this.#isOpening = false;
      created?.(error as Error | null, channel as Duplex);
      this.#dispatch();
    };
    this.#open().then((channel) => settle(null, channel), settle);
    return undefined;
  }

  // The defaults call methods that only TCP sockets have.
  override keepSocketAlive(): boolean {
    return true;
  }

  override reuseSocket(channel: Duplex): void {
    channel.removeAllListeners('error').on('error', () => channel.destroy());
  }

  #dispatch(): void {
    while (
      !this.#isOpening ||
      Object.values(this.freeSockets).some((channels) => channels?.some(({ destroyed }) => !destroyed) === true)
    ) {
      const next = this.#waiting.shift();
      if (next === undefined) return;
      if (!next[0].destroyed) super.addRequest(...next);
    }
  }
}
