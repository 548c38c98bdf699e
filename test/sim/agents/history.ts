/** What happened in a run, and the first check that failed. */
import { createHash } from 'node:crypto';
import type { Outcome, Violation } from './job.ts';
import { now } from './os/time.ts';

export class History {
  readonly #failure = Promise.withResolvers<void>();
  readonly failed = this.#failure.promise;
  readonly #isVerbose: boolean;
  readonly #lines: string[] = [];
  readonly #trace = createHash('sha256');
  #violation: Violation | undefined;

  constructor(isVerbose: boolean) {
    this.#isVerbose = isVerbose;
  }

  get hasFailed(): boolean {
    return this.#violation !== undefined;
  }

  note(text: string): void {
    this.#add(text, true);
  }

  /** Shown only with `--verbose`. */
  detail(text: string): void {
    this.#add(`  ${text.trimEnd().replaceAll('\n', `\n${' '.repeat(12)}`)}`, this.#isVerbose);
  }

  fail(check: string, text: string): void {
    this.note(`FAILED ${check}: ${text}`);
    this.#violation ??= { check, text };
    this.#failure.resolve();
  }

  close(): Pick<Outcome, 'violation' | 'history' | 'trace'> {
    const trace = this.#trace.copy().digest('hex').slice(0, 8);
    return { violation: this.#violation, history: [...this.#lines], trace };
  }

  #add(text: string, isShown: boolean): void {
    if (this.hasFailed && !this.#isVerbose) return;
    if (!this.hasFailed) this.#trace.update(`${now()} ${text}`);
    if (isShown) this.#lines.push(`${(now() / 1_000).toFixed(1).padStart(7)} ${text}`);
  }
}
