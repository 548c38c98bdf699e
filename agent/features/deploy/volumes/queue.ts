/** Runs asynchronous steps one after another. */
export class Queue {
  #last: Promise<unknown> = Promise.resolve();

  run<Result>(step: () => Promise<Result>): Promise<Result> {
    const result = this.#last.then(step);
    this.#last = result.catch(() => undefined); // the caller gets the error
    return result;
  }
}
