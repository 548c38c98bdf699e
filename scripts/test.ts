/** `npm test` and `npm run test:all`: runs the stages, then lists the slowest files, the failures and the totals. */
import { constants } from 'node:os';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import {
  combined,
  STAGE_NAMES,
  type StageName,
  type StageOptions,
  type StageResult,
  stages,
} from '#scripts/quality/stages.ts';
import { tallyLine } from '#scripts/quality/tally.ts';

const root = resolve(import.meta.dirname, '..');
const TEST_STAGES: readonly StageName[] = ['check', 'sim', 'build', 'bin', 'lan', 'unit'];
/** `test:images` runs the stages `debian-12` and `npm`, with the tests of the other ways to install. */
const ALL_STAGES: readonly StageName[] = [...TEST_STAGES, 'fuzz'];
/** These do not depend on real time. They run at the lowest priority, while the other stages wait for timers. */
const BACKGROUND_STAGES: readonly StageName[] = ['check', 'sim'];
const NEED_BUILD: readonly StageName[] = ['bin', 'lan', 'debian-12', 'npm'];
const SLOWEST_FILES = 10;

const USAGE = `usage: npm test [-- --only STAGE[,STAGE…]]

stages: ${STAGE_NAMES.join(', ')}
  npm test                             checks, simulators, build, executables, journeys on a virtual LAN, unit tests
  npm run test:all                     also the long tests and fuzzing; the LAN use cases instead of the journeys
  npm test -- --only check,sim,unit    the stages that need neither root nor a build
`;

interface Options {
  readonly only?: string | undefined;
  readonly all?: boolean | undefined;
  readonly help: boolean;
  /** What cannot be understood, in words. */
  readonly wrong: string | null;
}

function optionsOf(words: readonly string[]): Options {
  try {
    const { values } = parseArgs({
      args: [...words],
      options: {
        all: { type: 'boolean' },
        only: { type: 'string' },
        help: { type: 'boolean', short: 'h', default: false },
      },
    });
    return { ...values, wrong: null };
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    return { help: false, wrong: error.message };
  }
}

function print(text: string): void {
  process.stdout.write(text);
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(0)} s`;

async function runStage(name: StageName, options: StageOptions): Promise<StageResult> {
  options.write(`\n== ${name}\n`);
  const startedAt = performance.now();
  const result = await stages[name](options);
  options.write(`== ${name}: ${tallyLine(result.tally)} in ${seconds(performance.now() - startedAt)}\n`);
  return result;
}

async function runInForeground(names: readonly StageName[], all: boolean): Promise<StageResult> {
  const results: StageResult[] = [];
  let isBuilt = true;
  for (const name of names) {
    if (!isBuilt && NEED_BUILD.includes(name)) {
      print(`\n== ${name}: not run, because the build failed\n`);
      continue;
    }
    const result = await runStage(name, { all, niceness: 0, write: print });
    if (name === 'build') isBuilt = result.tally.failed === 0;
    results.push(result);
  }
  return combined(results);
}

/** Prints each stage's output when the stage ends, so that it stays together. */
async function runInBackground(names: readonly StageName[], all: boolean): Promise<StageResult> {
  const results: StageResult[] = [];
  for (const name of names) {
    const output: string[] = [];
    const niceness = constants.priority.PRIORITY_LOW;
    results.push(await runStage(name, { all, niceness, write: (text) => output.push(text) }));
    print(output.join(''));
  }
  return combined(results);
}

function summaryOf({ times, failures, tally }: StageResult): string {
  const slowest = times
    .toSorted((a, b) => b.ms - a.ms)
    .slice(0, SLOWEST_FILES)
    .map(({ file, ms }) => `${seconds(ms).padStart(8)}  ${file}`);
  const paragraphs = [
    ...(slowest.length === 0 ? [] : [`Slowest files:\n${slowest.join('\n')}`]),
    ...(failures.length === 0 ? [] : ['Failed:', ...failures]),
    `${seconds(performance.now())} in all`,
    tallyLine(tally),
  ];
  return `\n${paragraphs.join('\n\n').replaceAll(`${root}/`, '')}\n`;
}

async function main(): Promise<number> {
  const { only, all = false, help, wrong } = optionsOf(process.argv.slice(2));
  if (help || wrong !== null) {
    process[wrong === null ? 'stdout' : 'stderr'].write(wrong === null ? USAGE : `test: ${wrong}\n${USAGE}`);
    return wrong === null ? 0 : 64;
  }
  const asked: readonly string[] = only?.split(',') ?? (all ? ALL_STAGES : TEST_STAGES);
  const selected = STAGE_NAMES.filter((name) => asked.includes(name));
  const unknown = asked.filter((name) => !STAGE_NAMES.some((stage) => stage === name));
  if (unknown.length > 0) {
    process.stderr.write(`test: there is no stage ${unknown.join(', ')}; the stages are ${STAGE_NAMES.join(', ')}\n`);
    return 64;
  }
  const isMixed = selected.some((name) => !BACKGROUND_STAGES.includes(name));
  const background = selected.filter((name) => isMixed && BACKGROUND_STAGES.includes(name));
  const foreground = selected.filter((name) => !background.includes(name));
  const result = combined(await Promise.all([runInBackground(background, all), runInForeground(foreground, all)]));
  print(summaryOf(result));
  return result.tally.failed === 0 ? 0 : 1;
}

process.exitCode = await main();
