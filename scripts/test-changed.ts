/** `npm run test:changed`: the checks and the tests that the uncommitted change can affect, the nearest tests first. */
import { execFileSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { affectedTests, directUsersOf } from '#scripts/quality/affected.ts';
import type { Checkout } from '#scripts/quality/checkout.ts';
import { type Check, checks, linting } from '#scripts/quality/checks.ts';
import { parseTimeLimit, RUN_OPTIONS, runCommand } from '#scripts/quality/run-options.ts';
import { runCheckSteps, suitesOf, TEST_ENVIRONMENT } from '#scripts/quality/stages.ts';
import { filesOf } from '#scripts/quality/suites.ts';
import { ResultTable } from '#scripts/quality/result-table.ts';
import { TestRun } from '#scripts/quality/test-run.ts';
import { isTest } from '#scripts/tidy/source-tree.ts';

const root = resolve(import.meta.dirname, '..');
const DEFAULT_TIME_LIMIT = '2m';
/** Tests within this many imports of a changed file run first. */
const NEAR = 2;

const USAGE = `usage: npm run test:changed [-- --since COMMIT] [--time-limit TIME]

Runs the checks, and the unit and simulator tests that your change can affect. It skips what has passed on the same inputs, so a second run
continues the first. npm test checks every file, and npm run test:integration also builds the executables and uses a virtual LAN.

  --since COMMIT       compare with this commit (default: HEAD, which gives the uncommitted change)
  --time-limit TIME    stop after this time, and list what remains with exit code 75 (default: ${DEFAULT_TIME_LIMIT})

Example: npm run test:changed -- --since main --time-limit 10m
`;

function changedSince(commit: string): string[] {
  const git = (...words: string[]): string[] => execFileSync('git', words, { cwd: root, encoding: 'utf8' }).split('\0');
  const changed = [
    ...git('diff', '-z', '--name-only', commit, '--'),
    ...git('ls-files', '-z', '-o', '--exclude-standard'),
  ];
  return changed.filter((path) => path !== '');
}

/**
 * Returns the static checks for a change. Types and lint take minutes for the whole project, so they cover only the
 * changed files and the files that import them.
 */
function checksFor(checkout: Checkout, changed: readonly string[]): Check[] {
  const near = [...new Set([...changed, ...directUsersOf(checkout, changed)])];
  const code = near.filter((path) => checkout.codeOf(path) !== '');
  const isTestCode = (path: string): boolean => isTest(path) || path.endsWith('.fixture.ts');
  const sources = code.filter((path) => !isTestCode(path));
  const tests = code.filter((path) => isTestCode(path) && changed.includes(path));
  return [
    ...(sources.length === 0 ? [] : [linting('types and lint of the changed source', ['--type-check', ...sources])]),
    ...(tests.length === 0 ? [] : [linting('lint of the changed tests', tests)]),
    ...checks.filter(({ name }) => name !== 'types' && name !== 'lint'),
  ];
}

async function runAffectedTests(run: TestRun, changed: readonly string[]): Promise<void> {
  const distances = affectedTests(run.checkout, changed);
  const suites = suitesOf(run.checkout, false);
  // These suites have the files of both commands of CI.
  const unit = { ...suites.unit, includes: (): boolean => true };
  const sim = { ...suites.sim, includes: (): boolean => true };
  const [unitFiles = [], simFiles = []] = [unit, sim].map((suite) => {
    const affected = filesOf(root, suite).filter((file) => distances.has(file));
    return run.pendingOf(suite, affected);
  });
  const near = unitFiles.filter((file) => (distances.get(file) ?? 0) <= NEAR);
  const far = unitFiles.filter((file) => !near.includes(file));
  const options = { env: TEST_ENVIRONMENT };
  await run.vitest('nearest unit tests', unit, near, options);
  await run.vitest('other unit tests', unit, far, options);
  await run.vitest('simulator tests', sim, simFiles, options);
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      since: { type: 'string', default: 'HEAD' },
      'time-limit': { type: 'string', default: DEFAULT_TIME_LIMIT },
      help: RUN_OPTIONS.help,
    },
  });
  const { since } = values;
  if (values.help) {
    process.stdout.write(USAGE);
    return 0;
  }
  const timeLimitMs = parseTimeLimit(values['time-limit']);
  const changed = changedSince(since);
  if (changed.length === 0) {
    process.stdout.write(
      `No file differs from ${since}, so nothing was run. For committed work, add -- --since COMMIT.\n`,
    );
    return 0;
  }
  const continuation = `npm run test:changed${since === 'HEAD' ? '' : ` -- --since ${since}`}`;
  const run = new TestRun({
    root,
    table: new ResultTable(),
    logPath: join(root, 'dist', 'test-changed.log'),
    resume: true,
    timeLimitMs,
    continuation,
  });
  await Promise.all([
    runCheckSteps(run, checksFor(run.checkout, changed), { niceness: 0, isRecorded: true }),
    runAffectedTests(run, changed),
  ]);
  return run.finish();
}

await runCommand(USAGE, main);
