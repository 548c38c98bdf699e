/** `npm test` and `npm run test:all`: runs the stages, then lists the failures and the totals. */
import { constants } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import {
  parseOnly,
  parseTimeLimit,
  RUN_OPTIONS,
  RUN_OPTIONS_HELP,
  runCommand,
  UsageError,
} from '#scripts/quality/run-options.ts';
import { runStage, STAGE_NAMES, type StageName, type StageOptions } from '#scripts/quality/stages.ts';
import { ResultTable } from '#scripts/quality/result-table.ts';
import { TestRun } from '#scripts/quality/test-run.ts';

const root = resolve(import.meta.dirname, '..');
const TEST_STAGES: readonly StageName[] = ['check', 'sim', 'build', 'bin', 'lan', 'unit'];
/**
 * The stages of `npm run test:all`. `test:images` runs the stages `debian-12` and `npm`, with the tests of the other
 * ways to install.
 */
const ALL_STAGES: readonly StageName[] = [...TEST_STAGES, 'fuzz'];
/**
 * The stages that do not depend on real time. They run at the lowest priority, while the other stages wait for timers.
 */
const BACKGROUND_STAGES: readonly StageName[] = ['check', 'sim'];
const NEED_BUILD: readonly StageName[] = ['bin', 'lan', 'debian-12', 'npm'];

const USAGE = `usage: npm test [-- --only STAGE[,STAGE…]]
       npm run test:all [-- --only STAGE[,STAGE…]] [--resume] [--time-limit TIME]

npm test runs the checks, the simulators, the build, the tests of the executables, journeys on a virtual LAN and the unit tests.
npm run test:all runs all of that, and the long tests, the LAN's use cases and fuzzing.

  --only STAGES        some of ${STAGE_NAMES.join(', ')}
${RUN_OPTIONS_HELP}

Examples:
  npm test -- --only check,sim,unit                 the stages that need neither root nor a build
  npm run test:all -- --resume --time-limit 45m     the next part of the long suite
`;

async function runInOrder(run: TestRun, names: readonly StageName[], options: StageOptions): Promise<void> {
  let isBuilt = true;
  for (const name of names) {
    if (!isBuilt && NEED_BUILD.includes(name)) run.leaveOut([`${name}, which needs the build`]);
    else if (!(await runStage(run, name, options))) isBuilt = false;
  }
}

async function main(): Promise<number> {
  const { values } = parseArgs({ options: { ...RUN_OPTIONS, all: { type: 'boolean', default: false } } });
  const { all, resume, only } = values;
  if (values.help) {
    process.stdout.write(USAGE);
    return 0;
  }
  const timeLimitMs = parseTimeLimit(values['time-limit']);
  if (!all && (resume || timeLimitMs !== undefined))
    throw new UsageError('npm test always runs every test; --resume and --time-limit belong to npm run test:all');
  const selected = only === undefined ? (all ? ALL_STAGES : TEST_STAGES) : parseOnly(only, STAGE_NAMES);
  const isMixed = selected.some((name) => !BACKGROUND_STAGES.includes(name));
  const background = selected.filter((name) => isMixed && BACKGROUND_STAGES.includes(name));
  const foreground = selected.filter((name) => !background.includes(name));
  const run = new TestRun({
    root,
    table: all ? new ResultTable() : undefined,
    logPath: join(root, 'dist', all ? 'test-all.log' : 'test.log'),
    resume,
    timeLimitMs,
    continuation: `npm run test:all -- --resume${only === undefined ? '' : ` --only ${only}`}`,
  });
  await Promise.all([
    runInOrder(run, background, { all, niceness: constants.priority.PRIORITY_LOW }),
    runInOrder(run, foreground, { all, niceness: 0 }),
  ]);
  return run.finish();
}

await runCommand(USAGE, main);
