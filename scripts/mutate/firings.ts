/** Which tests make each guard fire. Recorded once, cached, and updated for the tests and guards that have changed. */
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Guard } from './population.ts';
import type { TestResult, Trial } from './protocol.ts';

/**
 * How many test files are recorded again when a source file gains a guard: those that fired most of its other guards.
 */
const NEIGHBOURS = 3;
/**
 * A test's timeout without its guard, as a multiple of its recorded time. A test that hangs proves nothing, so it is
 * ended early.
 */
const TIMEOUT_FACTOR = 5;
const TIMEOUT_MS_MIN = 10_000;

interface Recording {
  /** The SHA-256 of the test file's text at the time of the recording. */
  readonly hash: string;
  /** The results of the file's tests that passed. */
  readonly results: readonly Omit<TestResult, 'errors'>[];
}

interface Cache {
  /** The source file of each guard that the recordings looked for, by its id. */
  guards: Record<string, string>;
  readonly tests: Record<string, Recording>;
  /** The test file that last noticed each guard. */
  readonly noticedBy: Record<string, string>;
}

export class Firings {
  readonly #path: string;
  readonly #cache: Cache;
  readonly #hashes: ReadonlyMap<string, string>;

  constructor(path: string, root: string, testFiles: readonly string[]) {
    this.#path = path;
    this.#cache = existsSync(path)
      ? (JSON.parse(readFileSync(path, 'utf8')) as Cache)
      : { guards: {}, tests: {}, noticedBy: {} };
    this.#hashes = new Map(testFiles.map((file) => [file, hash('sha256', readFileSync(join(root, file)))]));
  }

  /** Drops the recordings that may miss one of `guards`, and returns the test files that have no current one. */
  outdated(guards: readonly Pick<Guard, 'id' | 'file'>[]): string[] {
    const { tests, guards: known } = this.#cache;
    const changedSources = new Set(guards.filter(({ id }) => known[id] === undefined).map(({ file }) => file));
    for (const file of [...changedSources].flatMap((source) => this.#neighboursOf(source))) delete tests[file];
    this.#cache.guards = Object.fromEntries(guards.map(({ id, file }) => [id, file]));
    return [...this.#hashes].filter(([file, current]) => tests[file]?.hash !== current).map(([file]) => file);
  }

  record(file: string, results: readonly TestResult[]): void {
    const passed = results.filter(({ errors }) => errors.length === 0);
    this.#cache.tests[file] = {
      hash: this.#hashes.get(file) ?? '',
      results: passed.map(({ name, ms, fired }) => ({ name, ms, fired })),
    };
    this.#save();
  }

  rememberNoticed(id: string, file: string): void {
    this.#cache.noticedBy[id] = file;
    this.#save();
  }

  /**
   * Returns the trials that could notice a guard's removal. The test file that noticed it last time comes first, then
   * the fastest.
   */
  trialsFor(id: string): Trial[] {
    const candidates = [...this.#hashes.keys()].flatMap((file) => {
      const results = this.#cache.tests[file]?.results ?? [];
      const firing = results.filter(({ fired }) => fired.includes(id));
      if (firing.length === 0) return [];
      // Any test may depend on what a hook did.
      const firesInHook = firing.some(({ name }) => name === '');
      const running = results.filter((result) => firesInHook || result.name === '' || firing.includes(result));
      const totalMs = running.reduce((sum, { ms }) => sum + ms, 0);
      const timeoutMs = TIMEOUT_MS_MIN + TIMEOUT_FACTOR * totalMs;
      const trial = { file, removed: id, tests: running.map(({ name }) => name), timeoutMs };
      return [{ cost: file === this.#cache.noticedBy[id] ? -1 : totalMs, trial }];
    });
    return candidates.toSorted((a, b) => a.cost - b.cost).map(({ trial }) => trial);
  }

  /** Returns the names of a file's tests that passed with no guard removed. */
  passingTests(file: string): string[] {
    return (this.#cache.tests[file]?.results ?? []).map(({ name }) => name);
  }

  #neighboursOf(source: string): string[] {
    const { tests, guards } = this.#cache;
    return Object.entries(tests)
      .map(([file, { results }]) => {
        const fired = results.flatMap((result) => result.fired).filter((id) => guards[id] === source);
        return { file, count: new Set(fired).size };
      })
      .filter(({ count }) => count > 0)
      .toSorted((a, b) => b.count - a.count)
      .slice(0, NEIGHBOURS)
      .map(({ file }) => file);
  }

  #save(): void {
    mkdirSync(dirname(this.#path), { recursive: true });
    writeFileSync(`${this.#path}.new`, JSON.stringify(this.#cache));
    renameSync(`${this.#path}.new`, this.#path);
  }
}
