/** A first-in, first-out queue for the slots of one server. */

export interface Ticket {
  /** Resolves when the request has a slot. */
  readonly granted: Promise<void>;
  /** Returns the number of waiting requests ahead of this request, or null once it has a slot. */
  ahead(): number | null;
  /** Frees the slot, or leaves the queue. */
  release(): void;
}

export class Slots {
  readonly #requests: (() => void)[] = [];
  #size = 1;

  get size(): number {
    return this.#size;
  }

  set size(size: number) {
    this.#size = size;
    this.#grant();
  }

  /** Running and waiting requests. */
  get load(): number {
    return this.#requests.length;
  }

  take(): Ticket {
    const { promise: granted, resolve } = Promise.withResolvers<void>();
    this.#requests.push(resolve);
    this.#grant();
    return {
      granted,
      ahead: () => (this.#requests.indexOf(resolve) < this.#size ? null : this.#requests.indexOf(resolve) - this.#size),
      release: () => {
        if (this.#requests.includes(resolve)) this.#requests.splice(this.#requests.indexOf(resolve), 1);
        this.#grant();
      },
    };
  }

  #grant(): void {
    for (const grant of this.#requests.slice(0, this.#size)) grant();
  }
}
