/** A timeout that pauses while the user is prompted. */

export class Stopwatch {
  #remainingMs: number;
  #since = 0;
  #timer: NodeJS.Timeout | null = null;
  #pauses = 0;
  #ended = false;
  readonly #onEnd: () => void;

  constructor(limitMs: number, onEnd: () => void) {
    this.#remainingMs = limitMs;
    this.#onEnd = onEnd;
    this.#go();
  }

  async paused<T>(act: () => Promise<T>): Promise<T> {
    this.#pauses += 1;
    this.#stop();
    try {
      return await act();
    } finally {
      this.#pauses -= 1;
      if (this.#pauses === 0 && !this.#ended) this.#go();
    }
  }

  end(): void {
    this.#ended = true;
    this.#stop();
  }

  #stop(): void {
    if (this.#timer === null) return;
    clearTimeout(this.#timer);
    this.#timer = null;
    this.#remainingMs -= performance.now() - this.#since;
  }

  #go(): void {
    this.#since = performance.now();
    this.#timer = setTimeout(this.#onEnd, Math.max(1, this.#remainingMs));
  }
}
