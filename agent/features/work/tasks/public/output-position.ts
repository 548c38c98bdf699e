import type { TaskOutput } from './task-output.ts';
import type { TaskView } from './task.ts';

/** How much of a task's output a command has received. A resumed stream begins at the start, so those bytes are skipped. */
export class OutputPosition {
  receivedBytes = 0;
  readonly #first: TaskView;
  #attempt: number;
  /** The bytes of this attempt that the present stream has sent. */
  #offset = 0;
  #isResumed = false;

  constructor(first: TaskView) {
    this.#first = first;
    this.#attempt = first.attempt;
  }

  /** Call this before reading each stream after the first. */
  resume(): void {
    this.#offset = 0;
    this.#isResumed = true;
  }

  /** Returns the item without the output that was received before. */
  advance(item: TaskOutput): TaskOutput {
    if (item.task.attempt !== this.#attempt) {
      this.#attempt = item.task.attempt;
      this.receivedBytes = 0;
      this.#offset = 0;
    }
    const skipped = this.receivedBytes - this.#offset;
    this.#offset += Buffer.byteLength(item.output, 'base64');
    this.receivedBytes = Math.max(this.receivedBytes, this.#offset);
    const output =
      skipped === 0 ? item.output : Buffer.from(item.output, 'base64').subarray(skipped).toString('base64');
    const { command, startedAt } = this.#first;
    return { ...item, output, ...(this.#isResumed && { task: { ...item.task, command, startedAt } }) };
  }
}
