/** The stages of the test commands. */
import { spawnSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { launcherFor, missingCacheText } from '#scripts/executable/code-cache.ts';
import { condaProgram, LLAMA_CPP } from '#scripts/toolchain/conda.ts';
import { s3Server } from '#test/lan/stage/backup-site.ts';
import type { Checkout } from './checkout.ts';
import { type Check, checks, runCheck } from './checks.ts';
import { isQuickUnitTest, SIMULATOR_SAMPLE } from './quick-tests.ts';
import { executablesIn, type Suite } from './suites.ts';
import type { ProgramOptions, TestRun } from './test-run.ts';

export const STAGE_NAMES = [
  'check',
  'sim-sample',
  'unit',
  'sim',
  'build',
  'bin',
  'lan',
  'integration',
  'fuzz',
  'debian-12',
  'npm',
] as const;
export type StageName = (typeof STAGE_NAMES)[number];
export type SuiteName = Exclude<StageName, 'check' | 'build' | 'fuzz'>;

export interface StageOptions {
  /** Whether the long tests run too. */
  readonly all: boolean;
  /** The nice value of the stage's processes. */
  readonly niceness: number;
}

const root = resolve(import.meta.dirname, '../..');
const FUZZ_SECONDS = 25;
/**
 * How many virtual LANs run at once. Three keep two processors busy, and a fourth slows the others down as much as it
 * adds.
 */
const LANS_AT_ONCE = 3;
/**
 * The journeys that also run on Debian 12, because they depend on systemd, sshd, sudo, Podman and btrfs. CI runs
 * every journey on Debian 13.
 */
const SYSTEM_JOURNEYS = ['installation', 'workloads', 'plugins', 'app-failover'].map(
  (name) => `test/lan/journeys/${name}.test.ts`,
);
export const TEST_ENVIRONMENT = {
  // Without this cache, each test file and each fuzz target would compile the same sources again.
  NODE_COMPILE_CACHE: join(root, 'node_modules/.cache/compile'),
  ROBONET_LANS: String(LANS_AT_ONCE),
};

const isLong = (file: string): boolean => file.endsWith('.long.test.ts');

export function suitesOf(checkout: Checkout, all: boolean): Readonly<Record<SuiteName, Suite>> {
  const effort = { ROBONET_SKIP_LONG_TESTS: all ? '0' : '1' };
  const unitSources = ['test/kit/unit-setup.ts', 'test/kit/own-processes.ts'];
  const inputs = (): Readonly<Record<string, string>> => executablesIn(root);
  const onLan = { needsLan: true, sources: ['test/lan/lab/outer-namespace.ts', 'test/lan/global-setup.ts'], inputs };
  const simulators = { projects: ['unit-sim'], settings: effort, sources: unitSources };
  const units = { projects: ['unit', 'unit-isolated'], settings: effort, sources: unitSources };
  return {
    'sim-sample': { ...simulators, includes: (file) => SIMULATOR_SAMPLE.includes(file) },
    sim: { ...simulators, includes: (file) => !SIMULATOR_SAMPLE.includes(file) },
    bin: { projects: ['bin'], includes: (file) => !isLong(file), inputs },
    // `lab-shell.ts` downloads what the use cases need when it sees the pattern `lan*`.
    lan: { ...onLan, projects: [all ? 'lan*' : 'lan-journeys'] },
    unit: { ...units, includes: (file) => isQuickUnitTest(checkout, file) },
    integration: { ...units, includes: (file) => !isQuickUnitTest(checkout, file) },
    'debian-12': {
      ...onLan,
      projects: ['lan-journeys'],
      includes: (file) => SYSTEM_JOURNEYS.includes(file),
      settings: { ROBONET_LAB_SUITE: 'bookworm' },
    },
    npm: { projects: ['bin'], includes: isLong, inputs },
  };
}

/** Runs one stage of the tests. Returns false only if the stage is the build and has failed. */
export async function runStage(run: TestRun, name: StageName, { all, niceness }: StageOptions): Promise<boolean> {
  const options = { env: TEST_ENVIRONMENT, niceness };
  if (name === 'build') return run.step(name, () => build(run, options));
  if (name === 'check') {
    await runCheckSteps(run, checks, { niceness, isRecorded: true });
  } else if (name === 'fuzz') {
    const words = ['scripts/fuzz.ts', '--seconds', String(FUZZ_SECONDS), '--seed', commitSeed()];
    await run.step(name, () => run.checked(process.execPath, words, options), { isRecorded: true });
  } else {
    const suite = suitesOf(run.checkout, all)[name];
    const files = run.pendingOf(suite);
    if (name === 'lan' && all && files.length > 0 && !run.isOutOfTime) installUseCasePrograms();
    await run.vitest(name, suite, files, options);
  }
  return true;
}

/** Builds the executables. A missing emulator is only a warning in `npm run build`, but tests must get a release's bytes. */
async function build(run: TestRun, options: ProgramOptions): Promise<void> {
  if (launcherFor('arm64') === undefined) throw new Error(missingCacheText('arm64'));
  await run.checked(process.execPath, ['scripts/build.ts'], options);
}

/** Runs checks two at a time, each as a step. */
export async function runCheckSteps(
  run: TestRun,
  list: readonly Check[],
  { niceness, isRecorded }: { readonly niceness: number; readonly isRecorded: boolean },
): Promise<void> {
  const perform = async (check: Check): Promise<void> => {
    const { ok, output } = await runCheck(root, check, niceness, run.timeLimit);
    if (!ok) throw new Error(`${check.hint}\n${output}`);
  };
  // The workers share this iterator, so each check runs once.
  const pending = list.values();
  const work = async (): Promise<void> => {
    for (const check of pending) await run.step(`check: ${check.name}`, () => perform(check), { isRecorded });
  };
  await Promise.all([work(), work()]);
}

/**
 * Installs the S3 server and llama.cpp for the use-case tests, before the virtual LAN starts, because it has no package
 * mirror.
 */
function installUseCasePrograms(): void {
  s3Server();
  condaProgram(LLAMA_CPP, 'llama-server');
}

/**
 * Returns the current commit's hash as the fuzzing seed, so that each commit gets other inputs, and a repeated run the
 * same.
 */
function commitSeed(): string {
  const { status, stdout } = spawnSync('git', ['rev-parse', '--short=8', 'HEAD'], { cwd: root, encoding: 'utf8' });
  return status === 0 ? stdout.trim() : '00000000';
}
