/**
 * A notification from a component to the components in higher layers. Listeners subscribe in their constructors and run
 * synchronously, lowest layer first, so a step is deterministic and a penalty takes effect before the next message is
 * read.
 */
export class Signal<Arguments extends readonly unknown[]> {
  readonly #listeners: ((...values: Arguments) => void)[] = [];

  on(listener: (...values: Arguments) => void): void {
    this.#listeners.push(listener);
  }

  emit(...values: Arguments): void {
    for (const listener of this.#listeners) listener(...values);
  }
}
