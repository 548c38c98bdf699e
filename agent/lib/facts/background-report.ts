/**
 * Runs a system program in the background, so that a poll never waits for it. `current` returns the last output and starts a new run if that is older than the
 * interval. Paths and arguments are fixed, and at most one process runs at a time.
 */
import { execFile, spawn } from 'node:child_process';
import { systemClock } from '#agent/platform/time/clock.ts';
import { limits } from './limits.ts';

export class BackgroundReport {
  /** Program and its arguments; null where it is not installed. */
  readonly #argv: readonly string[] | null;
  readonly #intervalMs: number;
  #report: string | null = null;
  #askedAt = Number.NEGATIVE_INFINITY;
  #running = false;

  constructor(argv: readonly string[] | null, intervalMs: number) {
    this.#argv = argv;
    this.#intervalMs = intervalMs;
  }

  /**
   * Returns the program's last output, and starts a new run if one is due. Null before the first output, and after a
   * failed run.
   */
  current(): string | null {
    if (this.#argv !== null && !this.#running && systemClock.mono() - this.#askedAt >= this.#intervalMs)
      this.#ask(this.#argv);
    return this.#report;
  }

  #ask([program = '', ...words]: readonly string[]): void {
    this.#running = true;
    this.#askedAt = systemClock.mono();
    let output = '';
    const child = spawn(program, words, { stdio: ['ignore', 'pipe', 'ignore'], timeout: limits.reportTimeoutMs });
    child.unref();
    child.stdout.on('data', (part: Buffer) => {
      if (output.length < limits.factFileBytesMax) output += part.toString('latin1');
    });
    child.once('error', () => {
      this.#running = false;
      this.#report = null;
    });
    child.once('close', (code) => {
      this.#running = false;
      this.#report = code === 0 ? output.trim() : null;
    });
  }
}

/** Runs a short system program once, with English messages, and kills it after `timeoutMs`. */
export function runProbe(
  program: string,
  words: readonly string[],
  timeoutMs: number,
  done: (error: { readonly killed?: boolean | undefined } | null, stdout: string, stderr: string) => void,
): void {
  execFile(
    program,
    words,
    { timeout: timeoutMs, killSignal: 'SIGKILL', env: { PATH: '/usr/bin:/bin', LC_ALL: 'C' } },
    done,
  ).unref();
}
