/** A copy of the project with instrumented guards, in which the tests run. The working tree is never changed. */
import { execFileSync, spawn } from 'node:child_process';
import { copyFileSync, cpSync, existsSync, lstatSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { hash } from 'node:crypto';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type Condition, instrument } from './conditions.ts';
import { EVENT_PREFIX, type RunEvent, type TestResult, type Trial, TRIALS_FILE } from './protocol.ts';

/**
 * How long a run may be silent beyond its test timeout before it is killed. A test's timeout cannot end a synchronous
 * endless loop.
 */
const SILENCE_MARGIN_MS = 60_000;
/** The timeout of a unit test, as set in `vitest.config.ts`. */
const TIMEOUT_MS_DEFAULT = 180_000;

const CACHE_HOME = process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache');

export const sandboxName = (root: string): string => `mutate-${hash('sha256', root).slice(0, 8)}`;

export type OnResults = (trial: Trial, results: readonly TestResult[]) => void;

/** The tracked files and the new ones that git does not ignore. */
export function projectFiles(root: string): string[] {
  const words = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  return execFileSync('git', words, { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 26 })
    .split('\0')
    .filter((file) => file !== '' && existsSync(join(root, file)));
}

/**
 * A copy of the project in which tests run with guards removed. It is kept between runs, so that only changed files are
 * copied and compiled again. The caller must hold the lock `sandboxName`.
 */
export class Sandbox implements Disposable {
  readonly folder: string;
  readonly #workers: number;
  #processGroup: number | undefined;

  constructor(root: string, files: readonly string[], guards: readonly Condition[], workers: number) {
    this.folder = join(CACHE_HOME, 'robonet', sandboxName(root));
    this.#workers = workers;
    const guardsByFile = Map.groupBy(guards, ({ file }) => file);
    const versionOf = (file: string): string => {
      const { mtimeMs, size } = lstatSync(join(root, file));
      return `${mtimeMs} ${size} ${
        guardsByFile
          .get(file)
          ?.map(({ id }) => id)
          .join() ?? ''
      }`;
    };
    const versions = Object.fromEntries(files.map((file) => [file, versionOf(file)]));
    const manifest = join(this.folder, '.versions.json');
    const copied = existsSync(manifest) ? (JSON.parse(readFileSync(manifest, 'utf8')) as Record<string, string>) : {};
    for (const file of Object.keys(copied))
      if (versions[file] !== copied[file]) rmSync(join(this.folder, file), { force: true });
    for (const file of files.filter((each) => versions[each] !== copied[each])) {
      const target = join(this.folder, file);
      cpSync(join(root, file), target, { recursive: true, verbatimSymlinks: true });
      const inFile = guardsByFile.get(file);
      if (inFile !== undefined) writeFileSync(target, instrument(readFileSync(target, 'utf8'), inFile));
    }
    writeFileSync(manifest, JSON.stringify(versions));
    const modules = join(this.folder, 'node_modules');
    if (!existsSync(modules)) symlinkSync(join(root, 'node_modules'), modules);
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
  }

  /** Runs the pending trials in one vitest process, and removes each trial that starts from `pending`. */
  async #runVitest(pending: Map<string, Trial>, onResults: OnResults): Promise<void> {
    const trials = new Map(pending);
    writeFileSync(join(this.folder, TRIALS_FILE), JSON.stringify(Object.fromEntries(trials)));
    const options = [
      '--configLoader=native',
      `--maxWorkers=${this.#workers}`,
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
        ROBONET_MUTATE: '1',
      },
    });
    this.#processGroup = child.pid;
    let diagnostics = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      diagnostics = (diagnostics + text).slice(-4000);
    });
    const timeoutMs = Math.max(...trials.values().map((trial) => trial.timeoutMs ?? TIMEOUT_MS_DEFAULT));
    const watchdog = setTimeout(() => this.#kill(), timeoutMs + SILENCE_MARGIN_MS);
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
