/** A progress bar on standard error. Without a terminal it prints a line now and then. */
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Output } from '#core/node/command-line/output.ts';
import { formatDuration } from '#core/terminal/duration.ts';

const BAR_WIDTH = 24;
const REDRAW_MS = 200;
const LINE_MS = 10_000;

export class Progress {
  total = 0;
  done = 0;
  failed = 0;
  /** The number of items in `done` that were not run, because an earlier run had their result. */
  skipped = 0;
  isTotalKnown = false;
  readonly #output: Output;
  readonly #startedAt = systemClock.mono();
  readonly #timer: NodeJS.Timeout;
  #isDrawn = false;

  constructor(output: Output) {
    this.#output = output;
    this.#timer = systemClock.every(output.noteInteractive ? REDRAW_MS : LINE_MS, () => this.#draw()).unref();
  }

  /** Erases the progress bar. Call this before printing other output. */
  clear(): void {
    if (this.#isDrawn) this.#output.noteRaw('\r\u001b[K');
    this.#isDrawn = false;
  }

  stop(): void {
    clearInterval(this.#timer);
    this.clear();
  }

  #draw(): void {
    const { total, done, failed, skipped, isTotalKnown } = this;
    const leftMs = ((systemClock.mono() - this.#startedAt) * (total - done)) / (done - skipped);
    const text = [
      `${String(done)} of ${String(total)}${isTotalKnown ? '' : '+'} done`,
      ...(failed > 0 ? [`${String(failed)} failed`] : []),
      ...(isTotalKnown && done > skipped ? [`about ${formatDuration(Math.ceil(leftMs / 1_000) * 1_000)} left`] : []),
    ].join(', ');
    if (!this.#output.noteInteractive) return this.#output.note(text);
    this.#output.noteRaw(
      `\r\u001b[K[${'#'.repeat(Math.floor((BAR_WIDTH * done) / Math.max(1, total))).padEnd(BAR_WIDTH, '-')}] ${text}`,
    );
    this.#isDrawn = true;
  }
}
