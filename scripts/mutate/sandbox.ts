/** A temporary copy of the project with instrumented guards, in which the tests run. The working tree is never changed. */
import { execFileSync, spawn } from 'node:child_process';
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type Condition, instrument } from './conditions.ts';
import { EVENT_PREFIX, type RunEvent, type TestResult, type Trial, TRIALS_FILE } from './protocol.ts';

/** Longer than the timeout of a unit test, which cannot end a synchronous endless loop. */
const SILENCE_MS_MAX = 300_000;

export type OnResults = (trial: Trial, results: readonly TestResult[]) => void;

/** The tracked files and the new ones that git does not ignore. */
export function projectFiles(root: string): string[] {
  const words = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  return execFileSync('git', words, { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 26 })
    .split('\0')
    .filter((file) => file !== '' && existsSync(join(root, file)));
}

/** The unit and simulator tests of `npm test`, but for those of the folders that have no guards. */
export function isTestOfNpmTest(file: string): boolean {
  return /^(?:(?:core|mesh|agent|test\/sim)\/.*|test\/[^/]+)(?<!\.long)\.test\.ts$/.test(file);
}

export class Sandbox implements Disposable {
  readonly folder = mkdtempSync(join(tmpdir(), 'robonet-mutate-'));
  readonly #workers: number;
  #processGroup: number | undefined;

  constructor(root: string, guards: readonly Condition[], workers: number) {
    this.#workers = workers;
    const options = { recursive: true, verbatimSymlinks: true };
    for (const file of projectFiles(root)) cpSync(join(root, file), join(this.folder, file), options);
    symlinkSync(join(root, 'node_modules'), join(this.folder, 'node_modules'));
    for (const [file, inFile] of Map.groupBy(guards, (guard) => guard.file)) {
      const path = join(this.folder, file);
      writeFileSync(path, instrument(readFileSync(path, 'utf8'), inFile));
    }
  }

  /** Runs the trials in shared processes, which load the product once. A trial that hangs or ends its process gets no results. */
  async run(trials: readonly Trial[], onResults: OnResults): Promise<void> {
    const pending = new Map<string, Trial>();
    const copies: string[] = [];
    for (const [index, trial] of trials.entries()) {
      // vitest runs a file once, so each further trial of it needs a copy.
      const path = pending.has(trial.file) ? trial.file.replace(/\.test\.ts$/, `.trial-${index}.test.ts`) : trial.file;
      if (path !== trial.file) {
        copies.push(join(this.folder, path));
        copyFileSync(join(this.folder, trial.file), join(this.folder, path));
      }
      pending.set(path, trial);
    }
    while (pending.size > 0) await this.#runVitest(pending, onResults);
    for (const copy of copies) rmSync(copy);
  }

  [Symbol.dispose](): void {
    this.#kill();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Takes each trial that it starts out of `pending`. */
  async #runVitest(pending: Map<string, Trial>, onResults: OnResults): Promise<void> {
    const trials = new Map(pending);
    writeFileSync(join(this.folder, TRIALS_FILE), JSON.stringify(Object.fromEntries(trials)));
    const options = [
      '--config=scripts/mutate/vitest.config.ts',
      '--reporter=./scripts/mutate/reporter.ts',
      '--silent=true',
    ];
    const paths = [...trials.keys()].map((path) => join(this.folder, path));
    const child = spawn(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', ...options, ...paths], {
      cwd: this.folder,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
      env: {
        ...process.env,
        NODE_COMPILE_CACHE: join(this.folder, '.compile-cache'),
        ROBONET_SKIP_LONG_TESTS: '1',
        ROBONET_MUTATE_WORKERS: String(this.#workers),
      },
    });
    this.#processGroup = child.pid;
    let diagnostics = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      diagnostics = (diagnostics + text).slice(-4000);
    });
    const watchdog = setTimeout(() => this.#kill(), SILENCE_MS_MAX);
    for await (const line of createInterface({ input: child.stdout })) {
      if (!line.startsWith(EVENT_PREFIX)) continue;
      watchdog.refresh();
      const event = JSON.parse(line.slice(EVENT_PREFIX.length)) as RunEvent;
      const trial = trials.get(event.path);
      pending.delete(event.path);
      if (event.kind === 'ended' && trial !== undefined) onResults(trial, event.results);
    }
    clearTimeout(watchdog);
    this.#kill();
    if (pending.size === trials.size) throw new Error(`vitest started no test file:\n${diagnostics}`);
  }

  #kill(): void {
    const group = this.#processGroup;
    this.#processGroup = undefined;
    try {
      if (group !== undefined) process.kill(-group, 'SIGKILL');
    } catch {
      // All of its processes have ended.
    }
  }
}
