/**
 * Output beyond the stored limit. It is never stored: it goes to one attached reader, and the command waits while that reader is
 * behind. Without a reader the command is stopped, so output is never dropped silently.
 */
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { Notifier } from '#mesh/driver/streams/notifier.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import { recordOf, type Stream } from './public/transcript.ts';

interface Producer {
  pause(): void;
  resume(): void;
  /** Called when the command has written output that no reader will receive. */
  overflow(): void;
}

export class LiveOutput {
  readonly #producer: Producer;
  readonly #changed = new Notifier();
  #records: Uint8Array[] = [];
  #bytes = 0;
  #hasReader = false;
  #hasOutput = false;
  #isEnded = false;
  #isDiscarded = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(producer: Producer) {
    this.#producer = producer;
  }

  write(stream: Stream, data: Uint8Array): void {
    if (this.#isDiscarded) return;
    this.#hasOutput = true;
    if (!this.#hasReader) this.#timer ??= systemClock.after(LIMITS.attachMsMax, () => this.#producer.overflow());
    this.#records.push(...recordOf(stream, data));
    this.#bytes += data.length;
    if (this.#bytes >= LIMITS.liveBufferBytes) this.#producer.pause();
    this.#changed.notify();
  }

  /**
   * Marks the end of the output, after the command has exited. Resolves when the remaining output has been read or
   * discarded.
   */
  async end(): Promise<void> {
    this.#isEnded = true;
    this.#changed.notify();
    while (this.#bytes > 0) await this.#changed.wait();
  }

  /** Drops the buffered and all further output, so that a command which is being stopped does not wait for a reader. */
  discard(): void {
    clearTimeout(this.#timer);
    this.#isDiscarded = true;
    this.#take();
  }

  /** Yields the live output as transcript records, until it ends. Throws if another reader is attached. */
  async *read(signal: AbortSignal): AsyncGenerator<Uint8Array> {
    if (this.#hasReader)
      throw new Fault(ERROR_CODE.taskNotFound, 'another client is reading the live output of this task');
    this.#hasReader = true;
    clearTimeout(this.#timer);
    signal.addEventListener('abort', this.#changed.notify);
    let isComplete = false;
    try {
      while (!signal.aborted && !isComplete) {
        if (this.#bytes > 0) yield Buffer.concat(this.#take());
        else if (this.#isEnded) isComplete = true;
        else await this.#changed.wait();
      }
    } finally {
      this.#hasReader = false;
      if (!isComplete && this.#hasOutput) this.#producer.overflow();
    }
  }

  #take(): readonly Uint8Array[] {
    this.#bytes = 0;
    this.#producer.resume();
    this.#changed.notify();
    return this.#records.splice(0);
  }
}
