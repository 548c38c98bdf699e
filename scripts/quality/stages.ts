/** The stages of `npm test`, `npm run test:all` and `npm run test:images`. */
import { spawn, spawnSync } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { condaProgram, LLAMA_CPP } from '#scripts/toolchain/conda.ts';
import { s3Server } from '#test/lan/stage/backup-site.ts';
import { runChecks } from './checks.ts';
import { type FileTime, type Tally, failuresOfReport, sumOf, tallyOfReport, timesOfReport } from './tally.ts';

export const STAGE_NAMES = ['check', 'sim', 'build', 'bin', 'lan', 'unit', 'fuzz', 'debian-12', 'npm'] as const;
export type StageName = (typeof STAGE_NAMES)[number];

export interface StageOptions {
  /** Whether the long tests run too. */
  readonly all: boolean;
  /** The nice value of the stage's processes. */
  readonly niceness: number;
  readonly write: (text: string) => void;
}

export interface StageResult {
  readonly tally: Tally;
  readonly failures: readonly string[];
  readonly times: readonly FileTime[];
}

const root = resolve(import.meta.dirname, '../..');
const FAILURE_REPORTER = join(root, 'scripts/quality/failure-reporter.ts');
const LAB_SHELL = [join(root, 'scripts/lab-shell.ts'), '--', process.execPath];
const FUZZ_SECONDS = 25;
/** Three LANs keep two processors busy. A fourth slows the others down as much as it adds. */
const LANS_AT_ONCE = 3;
/** `npm test` runs every journey on Debian 13. These also run on Debian 12: they depend on systemd, sshd, sudo, Podman and btrfs. */
const SYSTEM_JOURNEYS = ['installation', 'workloads', 'plugins', 'app-failover'].map(
  (name) => `test/lan/journeys/${name}.test.ts`,
);
/** Each test file and each fuzz target would compile the same sources again. */
const COMPILE_CACHE = { NODE_COMPILE_CACHE: join(root, 'node_modules/.cache/compile') };
const LAN_ENV = { ...COMPILE_CACHE, ROBONET_LANS: String(LANS_AT_ONCE) };

export const stages: Readonly<Record<StageName, (options: StageOptions) => Promise<StageResult>>> = {
  check: async ({ write, niceness }) => {
    const results = await runChecks(root, write, niceness);
    return combined(results.map(({ check, ok }) => single(`check: ${check.name}`, ok)));
  },
  sim: (options) => vitest(options, 'unit-sim', [], unitEnvironment(options)),
  build: async (options) => single('build', (await run(options, [join(root, 'scripts/build.ts')])) === 0),
  bin: (options) => vitest(options, 'bin', ['--exclude', '**/*.long.test.ts']),
  lan: (options) => {
    if (!options.all) return vitest(options, 'lan-journeys', [], LAN_ENV);
    // The virtual LAN has no package mirror.
    s3Server();
    condaProgram(LLAMA_CPP, 'llama-server');
    return vitest(options, 'lan*', ['--exclude', 'test/lan/journeys/**'], LAN_ENV);
  },
  unit: (options) => vitest(options, 'unit', ['--project', 'unit-isolated'], unitEnvironment(options)),
  fuzz: async (options) => {
    const words = [join(root, 'scripts/fuzz.ts'), '--seconds', String(FUZZ_SECONDS), '--seed', commitSeed()];
    return single('fuzz', (await run(options, words, COMPILE_CACHE)) === 0);
  },
  'debian-12': (options) =>
    vitest(options, 'lan-journeys', SYSTEM_JOURNEYS, { ...LAN_ENV, ROBONET_LAB_SUITE: 'bookworm' }),
  npm: (options) => vitest(options, 'bin', ['.long.test.ts']),
};

export function combined(results: readonly StageResult[]): StageResult {
  return {
    tally: sumOf(results.map(({ tally }) => tally)),
    failures: results.flatMap(({ failures }) => failures),
    times: results.flatMap(({ times }) => times),
  };
}

function single(name: string, ok: boolean): StageResult {
  return { tally: { passed: ok ? 1 : 0, failed: ok ? 0 : 1, skipped: 0 }, failures: ok ? [] : [name], times: [] };
}

function unitEnvironment({ all }: StageOptions): NodeJS.ProcessEnv {
  return { ...COMPILE_CACHE, ROBONET_SKIP_LONG_TESTS: all ? '0' : '1' };
}

/** Each commit fuzzes with other inputs, and a repeated run with the same ones. */
function commitSeed(): string {
  const { status, stdout } = spawnSync('git', ['rev-parse', '--short=8', 'HEAD'], { cwd: root, encoding: 'utf8' });
  return status === 0 ? stdout.trim() : '00000000';
}

async function vitest(
  options: StageOptions,
  project: string,
  filters: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<StageResult> {
  const folder = await mkdtemp(join(tmpdir(), 'robonet-test-'));
  const path = join(folder, 'report.json');
  try {
    const launcher = project.startsWith('lan') ? LAB_SHELL : [];
    const runner = join(root, 'node_modules/vitest/vitest.mjs');
    const reporters = ['default', 'json', FAILURE_REPORTER].map((name) => `--reporter=${name}`);
    const words = ['run', '--project', project, ...reporters, `--outputFile.json=${path}`];
    const code = await run(options, [...launcher, runner, ...words, ...filters], env);
    const report = await readReport(options, path);
    return { tally: tallyOfReport(report, code), failures: failuresOfReport(report), times: timesOfReport(report) };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function readReport({ write }: StageOptions, path: string): Promise<unknown> {
  try {
    const report: unknown = JSON.parse(await readFile(path, 'utf8'));
    return report;
  } catch (error) {
    write(`  no report: ${error instanceof Error ? error.message : String(error)}\n`);
    return undefined;
  }
}

function run(
  { write, niceness }: StageOptions,
  words: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<number> {
  return new Promise((settle, reject) => {
    const child = spawn('nice', ['-n', String(niceness), process.execPath, ...words], {
      cwd: root,
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    child.stdout.setEncoding('utf8').on('data', write);
    child.stderr.setEncoding('utf8').on('data', write);
    child.on('error', reject);
    child.on('close', (code, signal) => {
      if (signal !== null) write(`  ended by ${signal}\n`);
      settle(code ?? 1);
    });
  });
}
