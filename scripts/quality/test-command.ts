/** What `npm test`, `test:integration` and `test:all` share: they run stages, then list the failures and the totals. */
import { constants } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { ResultTable } from './result-table.ts';
import { parseOnly, parseTimeLimit, RUN_OPTIONS, RUN_OPTIONS_HELP, runCommand, UsageError } from './run-options.ts';
import { runStage, STAGE_NAMES, type StageName, type StageOptions } from './stages.ts';
import { TestRun } from './test-run.ts';

export interface TestCommand {
  /** The command as a user types it. */
  readonly name: string;
  readonly summary: string;
  readonly stages: readonly StageName[];
  /** Whether the long tests run too. Only such a command records its results, and can run in parts. */
  readonly all: boolean;
  readonly logName: string;
  /** The last line of a run without failures. */
  readonly next?: string;
}

const root = resolve(import.meta.dirname, '../..');

export const INTEGRATION_COMMAND = 'npm run test:integration';
/** Each test of CI belongs to one stage in these two lists. */
export const QUICK_STAGES: readonly StageName[] = ['check', 'sim-sample', 'unit'];
export const INTEGRATION_STAGES: readonly StageName[] = ['sim', 'build', 'bin', 'lan', 'integration'];
/**
 * The stages that do not depend on real time. They run at the lowest priority, while the other stages wait for timers.
 */
const BACKGROUND_STAGES: readonly StageName[] = ['check', 'sim-sample', 'sim'];
const NEED_BUILD: readonly StageName[] = ['bin', 'lan', 'debian-12', 'npm'];

/** The stages that `--only` can name. The long suite also offers those of `npm run test:images`. */
const choicesOf = ({ all, stages }: TestCommand): readonly StageName[] => (all ? STAGE_NAMES : stages);

function usageOf(command: TestCommand): string {
  const { name, summary, all, stages } = command;
  return `usage: ${name} [-- --only STAGE[,STAGE…]]${all ? ' [--resume] [--time-limit TIME]' : ''}

${summary}

  --only STAGES        some of ${choicesOf(command).join(', ')}
${all ? `${RUN_OPTIONS_HELP}\n` : ''}
Example:
  ${name} -- ${all ? '--resume --time-limit 45m' : `--only ${stages.slice(-2).join(',')}`}
`;
}

async function runInOrder(run: TestRun, names: readonly StageName[], options: StageOptions): Promise<void> {
  let isBuilt = true;
  for (const name of names) {
    if (!isBuilt && NEED_BUILD.includes(name)) run.leaveOut([`${name}, which needs the build`]);
    else if (!(await runStage(run, name, options))) isBuilt = false;
  }
}

async function main(command: TestCommand): Promise<number> {
  const { name, all, stages, logName, next } = command;
  const { values } = parseArgs({ options: RUN_OPTIONS });
  const { resume, only } = values;
  if (values.help) {
    process.stdout.write(usageOf(command));
    return 0;
  }
  const timeLimitMs = parseTimeLimit(values['time-limit']);
  if (!all && (resume || timeLimitMs !== undefined))
    throw new UsageError(`${name} always runs all its tests; --resume and --time-limit belong to npm run test:all`);
  const selected = only === undefined ? stages : parseOnly(only, choicesOf(command));
  const isMixed = selected.some((stage) => !BACKGROUND_STAGES.includes(stage));
  const background = selected.filter((stage) => isMixed && BACKGROUND_STAGES.includes(stage));
  const foreground = selected.filter((stage) => !background.includes(stage));
  const run = new TestRun({
    root,
    table: all ? new ResultTable() : undefined,
    logPath: join(root, 'dist', logName),
    resume,
    timeLimitMs,
    continuation: `${name} -- --resume${only === undefined ? '' : ` --only ${only}`}`,
  });
  await Promise.all([
    runInOrder(run, background, { all, niceness: constants.priority.PRIORITY_LOW }),
    runInOrder(run, foreground, { all, niceness: 0 }),
  ]);
  const code = run.finish();
  if (code === 0 && next !== undefined) run.print(`\n${next}\n`);
  return code;
}

export function runTestCommand(command: TestCommand): Promise<void> {
  return runCommand(usageOf(command), () => main(command));
}
