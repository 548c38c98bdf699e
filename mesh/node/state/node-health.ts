/** The conditions that restrict this node. Any component may report a condition. */
export class NodeHealth {
  /** Whether log messages are dropped, as in a network partition, because the log cannot be written. */
  isLogPaused = false;
  readonly #degraded: string[];
  #refused: string | null = null;
  #contested: string | null = null;
  #stopping = false;

  constructor(degraded: readonly string[]) {
    this.#degraded = [...degraded];
  }

  /** Descriptions of the stored state that was lost or damaged; empty if there is none. */
  get degraded(): readonly string[] {
    return this.#degraded;
  }

  get refused(): string | null {
    return this.#refused;
  }

  /** Why this node believes that another machine uses its identity, or null if it does not. */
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
