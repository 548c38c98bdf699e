/** A condition variable for promises. Waiters check their condition again after waking. */
export class Notifier {
  readonly #waiters: (() => void)[] = [];

  wait(): Promise<void> {
    return new Promise((resolve) => void this.#waiters.push(resolve));
  }

  readonly notify = (): void => {
    if (this.#waiters.length > 0) for (const wake of this.#waiters.splice(0)) wake();
  };
}
