/** Conditions that restrict this node. Any layer may report one. */
export class NodeHealth {
  /** Log messages are dropped, as by a network partition. */
  isLogPaused = false;
  readonly #degraded: string[];
  #refused: string | null = null;
  #contested: string | null = null;
  #stopping = false;

  constructor(degraded: readonly string[]) {
    this.#degraded = [...degraded];
  }

  /** The stored state that was lost. */
  get degraded(): readonly string[] {
    return this.#degraded;
  }

  get refused(): string | null {
    return this.#refused;
  }

  /** Why this node believes that another machine uses its identity. */
  get contested(): string | null {
    return this.#contested;
  }

  get stopping(): boolean {
    return this.#stopping;
  }

  markDegraded(what: string): void {
    this.#degraded.push(what);
  }

  markRefused(why: string): void {
    this.#refused = why;
  }

  clearRefusal(): void {
    this.#refused = null;
  }

  markConflict(why: string): void {
    this.#contested = why;
  }

  clearConflict(): void {
    this.#contested = null;
  }

  markStopping(): void {
    this.#stopping = true;
  }
}
