/**
 * The static checks, each a program with arguments: what `npm run check` runs before a commit, and `npm test` too.
 */
import { spawn } from 'node:child_process';
import { delimiter, dirname, join } from 'node:path';

/** One check: a tool from node_modules and its arguments. */
export interface Check {
  readonly name: string;
  readonly tool: string;
  readonly words: readonly string[];
  /** The advice that is printed when the check fails. */
  readonly hint: string;
}

/** Returns a check that runs the linter with further arguments. If they name no file, it lints the whole project. */
export function linting(name: string, words: readonly string[]): Check {
  return {
    name,
    tool: 'oxlint/bin/oxlint',
    words: ['--type-aware', '--deny-warnings', ...words],
    hint: 'the messages say what to do instead',
  };
}

/** All static checks, the slowest first. */
export const checks: readonly Check[] = [
  {
    name: 'types',
    tool: 'typescript/bin/tsc',
    words: ['-p', 'tsconfig.source.json', '--singleThreaded'],
    hint: 'types do not fit',
  },
  linting('lint', []),
  {
    name: 'dead code',
    tool: 'knip/bin/knip.js',
    words: ['--no-progress'],
    hint: 'remove what nothing uses, or stop exporting it',
  },
  {
    name: 'pure types',
    tool: 'typescript/bin/tsc',
    words: ['-p', 'tsconfig.pure.json', '--singleThreaded'],
    hint: 'a pure folder uses a clock, a timer, the console or another global of the host; take it as an input or return it as an output',
  },
  {
    name: 'page types',
    tool: 'typescript/bin/tsc',
    words: ['-p', 'agent/features/interfaces/ui/page', '--singleThreaded'],
    hint: 'types of the browser code do not fit',
  },
  { name: 'format', tool: 'oxfmt/bin/oxfmt', words: ['--check', '.'], hint: 'run: npm run check -- --fix' },
];

/**
 * The environment for the type checker and the linter, which are Go programs. They get one thread, because each further
 * thread resolves the same types again.
 */
const GO_RUNTIME = { GOMAXPROCS: '1', GOGC: '300', GOMEMLIMIT: '3GiB' };

/** How a check ended. */
export interface CheckResult {
  readonly check: Check;
  readonly ok: boolean;
  readonly output: string;
  readonly seconds: number;
}

/** Runs one check under this process's own Node, because the tools' `#!` lines would find the machine's Node. */
export async function runCheck(root: string, check: Check, niceness = 0, signal?: AbortSignal): Promise<CheckResult> {
  const startedAt = performance.now();
  const path = `${dirname(process.execPath)}${delimiter}${process.env['PATH'] ?? ''}`;
  const command = [process.execPath, join(root, 'node_modules', check.tool), ...check.words];
  const child = spawn('nice', ['-n', String(niceness), ...command], {
    cwd: root,
    signal,
    env: { ...GO_RUNTIME, ...process.env, PATH: path, FORCE_COLOR: '0' },
  });
  const parts: string[] = [];
  child.stdout.setEncoding('utf8').on('data', (text: string) => parts.push(text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => parts.push(text));
  const ok = await new Promise<boolean>((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code) => {
      resolve(code === 0);
    });
  });
  return { check, ok, output: parts.join(''), seconds: (performance.now() - startedAt) / 1000 };
}

/** Run all checks, two at a time, and report each as it ends. */
export async function runChecks(root: string, write: (text: string) => void): Promise<readonly CheckResult[]> {
  const waiting = [...checks];
  const results: CheckResult[] = [];
  const worker = async (): Promise<void> => {
    for (let check = waiting.shift(); check !== undefined; check = waiting.shift()) {
      const result = await runCheck(root, check);
      results.push(result);
      write(`  ${result.ok ? 'passed' : 'FAILED'}  ${check.name} (${result.seconds.toFixed(1)} s)\n`);
      if (!result.ok) write(`${result.output.trimEnd()}\n  ${check.name}: ${check.hint}\n`);
    }
  };
  await Promise.all([worker(), worker()]);
  return results;
}
