/**
 * One run of tests. It prints progress and failures, keeps all other output in a log, records each file's result as soon as the file ends, and
 * stops at its time limit.
 */
import { spawn } from 'node:child_process';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { createInterface } from 'node:readline';
import { stripVTControlCharacters } from 'node:util';
import { messageOf } from '#core/node/command-line/report.ts';
import { Checkout } from './checkout.ts';
import { type FileEnd, parseFileEnd } from './file-end.ts';
import type { ResultTable } from './result-table.ts';
import { filesOf, inputsOf, keyOf, type Suite, VITEST } from './suites.ts';
import { recap, sumOf, tallyLine } from './tally.ts';

export interface RunOptions {
  readonly root: string;
  readonly logPath: string;
  /** Whether to skip the test files and steps that have already passed on the same inputs. */
  readonly resume: boolean;
  /** After this time the run starts nothing, and ends the tests that are open. */
  readonly timeLimitMs?: number | undefined;
  /** The command that continues a run which has reached its time limit. */
  readonly continuation: string;
  readonly print?: (text: string) => void;
  /** The table in which results are recorded. If absent, the run records nothing. */
  readonly table?: ResultTable | undefined;
}

export interface ProgramOptions {
  readonly env?: Readonly<Record<string, string>>;
  /** The nice value of the program. */
  readonly niceness?: number;
  readonly onLine?: (line: string) => void;
}

export interface ProgramEnd {
  /** The program's exit code; null if a signal ended it. */
  readonly code: number | null;
  /** The last lines of the program's output. */
  readonly tail: string;
}

/** The exit code of a run that has found no failure, but has not run everything: EX_TEMPFAIL. */
export const EXIT_INCOMPLETE = 75;

const REPORTER = join(import.meta.dirname, 'file-reporter.ts');
const PROGRESS_EVERY_MS = 30_000;
const SLOWEST_FILES = 10;
const TAIL_LINES = 8;
const LINES_SHOWN = 40;

export const seconds = (ms: number): string => `${(ms / 1000).toFixed(0)} s`;

export class TestRun {
  readonly checkout: Checkout;
  readonly print: (text: string) => void;
  /** A signal that is aborted when the run reaches its time limit. */
  readonly timeLimit: AbortSignal;
  readonly #options: RunOptions;
  readonly #startedAt = performance.now();
  readonly #ends: FileEnd[] = [];
  /** The files and steps that were skipped, because they have already passed on the same inputs. */
  readonly #passedBefore = new Set<string>();
  /** The files and steps that this run should have run, and has not. */
  readonly #remaining: string[] = [];

  constructor(options: RunOptions) {
    this.#options = options;
    const { timeLimitMs } = options;
    this.timeLimit = timeLimitMs === undefined ? new AbortController().signal : AbortSignal.timeout(timeLimitMs);
    this.print = options.print ?? ((text) => void process.stdout.write(text));
    this.checkout = new Checkout(options.root);
    mkdirSync(dirname(options.logPath), { recursive: true });
    writeFileSync(options.logPath, '');
  }

  get isOutOfTime(): boolean {
    return this.timeLimit.aborted;
  }

  log(text: string): void {
    appendFileSync(this.#options.logPath, text);
  }

  /** The files of `suite` that this run has to run. */
  pendingOf(suite: Suite, files: readonly string[] = filesOf(this.#options.root, suite)): string[] {
    if (!this.#options.resume) return [...files];
    return files.filter((file) => !this.#skips(file, keyOf(this.checkout, suite, file)));
  }

  /** Notes files or steps that cannot run, so that the run does not end as a success. */
  leaveOut(names: readonly string[]): void {
    this.#remaining.push(...names);
  }

  /**
   * Runs a step that is no test file; it fails by throwing. Returns whether it has passed. A step with `isRecorded` depends on the whole
   * checkout, and a resumed run skips it if it has passed before. Any other step prepares tests, and always runs.
   */
  async step(name: string, perform: () => Promise<unknown>, { isRecorded = false } = {}): Promise<boolean> {
    const key = this.checkout.keyOf(this.checkout.paths, { arch: process.arch });
    if (isRecorded && this.#options.resume && this.#skips(name, key)) return true;
    const startedAt = performance.now();
    const failures: string[] = [];
    this.log(`\n== ${name}\n`);
    try {
      this.timeLimit.throwIfAborted();
      await perform();
    } catch (error) {
      if (this.isOutOfTime) {
        this.leaveOut([name]);
        return false;
      }
      this.log(`FAILED ${name}: ${messageOf(error)}\n`);
      failures.push(recap(name, messageOf(error)));
    }
    const isPassed = failures.length === 0;
    const ms = performance.now() - startedAt;
    this.#add({ file: name, tally: { passed: isPassed ? 1 : 0, failed: failures.length, skipped: 0 }, failures, ms });
    if (isPassed) this.print(`${name}: passed in ${seconds(ms)}\n`);
    if (isRecorded) this.#record(name, key, this.checkout.paths, isPassed);
    return isPassed;
  }

  /** Runs `files` of a suite in one vitest process. `label` names them in the progress. */
  async vitest(label: string, suite: Suite, files: readonly string[], options: ProgramOptions = {}): Promise<void> {
    if (files.length === 0) return;
    if (this.isOutOfTime) return this.leaveOut(files);
    const startedAt = performance.now();
    const open = new Set(files);
    const ends: FileEnd[] = [];
    const record = (file: string, isPassed: boolean): void => {
      if (this.#options.table === undefined) return;
      this.#record(file, keyOf(this.checkout, suite, file), inputsOf(this.checkout, suite, file), isPassed);
    };
    const onLine = (line: string): void => {
      const end = parseFileEnd(line);
      // After the time limit, a test can fail only because its programs were ended.
      if (end === undefined || this.isOutOfTime) return;
      open.delete(end.file);
      ends.push(end);
      this.#add(end);
      record(end.file, end.tally.failed === 0);
    };
    const elapsed = (): string => seconds(performance.now() - startedAt);
    const showProgress = (): void => this.print(`${label}: ${ends.length} of ${files.length} files, ${elapsed()}\n`);
    const progress = setInterval(showProgress, PROGRESS_EVERY_MS * (files.length === 1 ? 10 : 1));
    this.log(`\n== ${label}\n`);
    const env = { ...options.env, ...suite.settings };
    const words = vitestWords(this.#options.root, suite, files);
    const { code, tail } = await this.program(process.execPath, words, { ...options, env, onLine });
    clearInterval(progress);
    this.leaveOut([...open]);
    if (this.isOutOfTime) return;

    const tally = sumOf(ends.map((end) => end.tally));
    const ranNoTest = tally.passed === 0 && suite.testNames === undefined;
    if (tally.failed === 0 && (code !== 0 || open.size > 0 || ranNoTest)) {
      const cause = code === 0 ? 'vitest did not run the tests' : 'vitest failed outside a test';
      const failures = [recap(`${label}: ${cause}`, tail)];
      this.#add({ file: label, tally: { passed: 0, failed: 1, skipped: 0 }, failures, ms: 0 });
      // An unhandled error belongs to no file, so no file of this process counts as passed. If a signal ended vitest,
      // the results stand.
      if (code !== null) for (const { file } of ends) record(file, false);
    }
    this.print(`${label}: ${tallyLine(tally)} in ${elapsed()}\n`);
  }

  /** Runs a program with its output in the log. At the time limit, it ends the program with all its descendants. */
  program(program: string, words: readonly string[], options: ProgramOptions = {}): Promise<ProgramEnd> {
    const { env, niceness = 0, onLine } = options;
    // The parent's death signal ends the program if this process is killed.
    const child = spawn('setpriv', ['--pdeathsig', 'TERM', 'nice', '-n', String(niceness), program, ...words], {
      cwd: this.#options.root,
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
      // The time limit ends a whole process group. Without a limit, the program stays in this session, where its nice value counts.
      detached: this.#options.timeLimitMs !== undefined,
    });
    const stop = (): void => {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGTERM');
    };
    this.timeLimit.addEventListener('abort', stop);
    child.on('exit', () => this.timeLimit.removeEventListener('abort', stop));
    const tail: string[] = [];
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on('line', (line) => {
        onLine?.(line);
        if (line === '' || parseFileEnd(line) !== undefined) return;
        this.log(`${stripVTControlCharacters(line)}\n`);
        tail.push(line);
        if (tail.length > TAIL_LINES) tail.shift();
      });
    }
    return new Promise((resolve, reject) => {
      child.on('error', reject);
      child.on('close', (code) => resolve({ code, tail: tail.join('\n') }));
    });
  }

  /** Like `program`, but throws with the end of the output if the program fails. */
  async checked(program: string, words: readonly string[], options: ProgramOptions = {}): Promise<void> {
    const { code, tail } = await this.program(program, words, options);
    if (code !== 0) throw new Error(tail === '' ? `${program} exited with ${code}` : tail);
  }

  /** Prints the summary, and returns the exit code of the run. */
  finish(): number {
    const { root, logPath, continuation } = this.#options;
    const tally = sumOf(this.#ends.map((end) => end.tally));
    const failures = this.#ends.flatMap((end) => end.failures);
    const slowest = this.#ends
      .toSorted((a, b) => b.ms - a.ms)
      .slice(0, SLOWEST_FILES)
      .map(({ file, ms }) => `${seconds(ms).padStart(8)}  ${file}`);
    const remaining = this.#remaining.map((name) => `  ${name}`);
    const skips = this.#ends.flatMap((end) => end.skips ?? []).map((name) => `  ${name}`);
    for (const [title, lines] of Object.entries({ Slowest: slowest, Skipped: skips, 'Not run': remaining }))
      this.log(`\n${title}:\n${lines.join('\n')}\n`);

    const paragraphs: string[] = [];
    if (failures.length > 0) paragraphs.push('Failed:', ...failures);
    if (skips.length > 0) paragraphs.push(listing('Skipped', skips));
    if (remaining.length > 0) {
      paragraphs.push(listing('Not run', remaining));
      if (this.isOutOfTime) paragraphs.push(`The time limit has ended this run. To continue it: ${continuation}`);
    }
    if (this.#passedBefore.size > 0)
      paragraphs.push(`Passed earlier on the same inputs, and not run again: ${this.#passedBefore.size}.`);
    const total = seconds(performance.now() - this.#startedAt);
    paragraphs.push(`${total} in all. The whole output is in ${relative(root, logPath)}.`, tallyLine(tally));
    this.print(`\n${paragraphs.join('\n\n').replaceAll(`${root}/`, '')}\n`);
    if (tally.failed > 0) return 1;
    return remaining.length > 0 ? EXIT_INCOMPLETE : 0;
  }

  #skips(name: string, key: string): boolean {
    const hasPassed = this.#options.table?.latest(name, key)?.isPassed === true;
    if (hasPassed) this.#passedBefore.add(`${name} ${key}`);
    return hasPassed;
  }

  #add(end: FileEnd): void {
    this.#ends.push(end);
    for (const failure of end.failures) this.print(`FAILED ${failure.replaceAll(`${this.#options.root}/`, '')}\n`);
  }

  /**
   * Records a result under `key`, unless an input was edited during the run, in which case the test may have seen
   * either version.
   */
  #record(name: string, key: string, inputs: readonly string[], isPassed: boolean): void {
    if (!this.checkout.hasChanged(inputs)) this.#options.table?.record(name, key, isPassed);
  }
}

function listing(title: string, lines: readonly string[]): string {
  const more = lines.length - LINES_SHOWN;
  const shown = [...lines.slice(0, LINES_SHOWN), ...(more > 0 ? [`  and ${more} more, in the log`] : [])];
  return `${title} (${lines.length}):\n${shown.join('\n')}`;
}

function vitestWords(root: string, { needsLan, projects, testNames }: Suite, files: readonly string[]): string[] {
  return [
    ...(needsLan === true ? ['scripts/lab-shell.ts', '--', process.execPath] : []),
    ...[VITEST, 'run', '--reporter=default', `--reporter=${REPORTER}`],
    ...projects.flatMap((name) => ['--project', name]),
    ...(testNames === undefined ? [] : ['-t', testNames]),
    ...files.map((file) => join(root, file)),
  ];
}
