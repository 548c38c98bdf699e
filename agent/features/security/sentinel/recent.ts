/** The values of the last `span` windows. */
export class Recent<Value> {
  readonly #span: number;
  #entries: readonly { readonly index: number; readonly value: Value }[] = [];

  constructor(span: number) {
    this.#span = span;
  }

  add(index: number, value: Value): readonly Value[] {
    this.#entries = [...this.#entries.filter((entry) => index - entry.index < this.#span), { index, value }];
    return this.#entries.map((entry) => entry.value);
  }
}

/** The sum of the counts of the last `span` windows. */
export class RecentSum {
  readonly #span: number;
  readonly #counts = new Map<number, number>();
  #sum = 0;

  constructor(span: number) {
    this.#span = span;
  }

  /** Adds a count to the window `index`, and returns the new sum. */
  add(index: number, count: number): number {
    this.#counts.set(index, (this.#counts.get(index) ?? 0) + count);
    this.#sum += count;
    return this.at(index);
  }

  at(index: number): number {
    if (this.#sum === 0) return 0;
    for (const [window, count] of this.#counts) {
      if (index - window < this.#span) break;
      this.#counts.delete(window);
      this.#sum -= count;
    }
    return this.#sum;
  }
}
