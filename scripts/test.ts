/** `npm test` and `npm run test:all`: runs the stages in order, then lists the failures and the totals. */
import { spawn, spawnSync } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { runChecks } from '#scripts/quality/checks.ts';
import { type Tally, failuresOfReport, sumOf, tallyLine, tallyOfReport } from '#scripts/quality/tally.ts';
import { condaProgram, LLAMA_CPP } from '#scripts/toolchain/conda.ts';
import { s3Server } from '#test/lan/stage/backup-site.ts';

const root = resolve(import.meta.dirname, '..');
const stageNames = ['check', 'build', 'bin', 'lan', 'unit', 'fuzz', 'debian-12', 'npm'] as const;
const TEST_STAGES = ['check', 'unit', 'build', 'bin', 'lan'] as const;
/** `test:images` runs the stages `debian-12` and `npm`, with the tests of the other ways to install. */
const ALL_STAGES = [...TEST_STAGES, 'fuzz'] as const;
const FAILURE_REPORTER = join(root, 'scripts/quality/failure-reporter.ts');
const LAB_SHELL = [join(root, 'scripts', 'lab-shell.ts'), '--', process.execPath];
/** New inputs for every target, from a seed of the commit's own: another commit tries others, a repeated run the same ones. What they find is printed with its bytes. */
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
type StageName = (typeof stageNames)[number];

const USAGE = `usage: npm test [-- --only STAGE[,STAGE…]]

stages: ${stageNames.join(', ')}
  npm test                         checks, unit tests, build, executables, one LAN journey per domain
  npm run test:all                 also the long unit tests and fuzzing; the LAN use cases instead of the journeys
  npm test -- --only check,unit    the stages that need neither root nor a build
`;

/** What a stage came to, and what in it failed. */
interface StageResult {
  readonly tally: Tally;
  readonly failures: readonly string[];
}

const one = (name: string, ok: boolean): StageResult => ({
  tally: { passed: ok ? 1 : 0, failed: ok ? 0 : 1, skipped: 0 },
  failures: ok ? [] : [name],
});

const stages: Readonly<Record<StageName, (all: boolean) => Promise<StageResult>>> = {
  check: async () => {
    const results = (await runChecks(root, (text) => process.stdout.write(text))).map(({ check, ok }) =>
      one(`check: ${check.name}`, ok),
    );
    return { tally: sumOf(results.map(({ tally }) => tally)), failures: results.flatMap(({ failures }) => failures) };
  },
  unit: async (all) => await vitest('unit*', all, [], { ...COMPILE_CACHE, ROBONET_SKIP_LONG_TESTS: all ? '0' : '1' }),
  fuzz: async () => {
    const words = [join(root, 'scripts', 'fuzz.ts'), '--seconds', String(FUZZ_SECONDS), '--seed', commitSeed()];
    return one('fuzz', (await run(words, COMPILE_CACHE)) === 0);
  },
  build: async () => one('build', (await run([join(root, 'scripts', 'build.ts')])) === 0),
  bin: async () => await vitest('bin', false),
  lan: async (all) => {
    if (!all) return await vitest('lan-journeys', false, LAB_SHELL, LAN_ENV);
    // The virtual LAN has no package mirror.
    s3Server();
    condaProgram(LLAMA_CPP, 'llama-server');
    const withoutJourneys = ['--exclude', 'test/lan/journeys/**'];
    return await vitest('lan*', true, LAB_SHELL, LAN_ENV, withoutJourneys);
  },
  'debian-12': async () =>
    await vitest('lan-journeys', false, LAB_SHELL, { ...LAN_ENV, ROBONET_LAB_SUITE: 'bookworm' }, SYSTEM_JOURNEYS),
  npm: async () => await vitest('bin', true, [], {}, ['.long.test.ts']),
};

/** The first digits of the commit; where there is no repository, one fixed seed. */
function commitSeed(): string {
  const { status, stdout } = spawnSync('git', ['rev-parse', '--short=8', 'HEAD'], { cwd: root, encoding: 'utf8' });
  return status === 0 ? stdout.trim() : '00000000';
}

async function vitest(
  project: string,
  all: boolean,
  launcher: readonly string[] = [],
  env: NodeJS.ProcessEnv = {},
  filters: readonly string[] = [],
): Promise<StageResult> {
  const folder = await mkdtemp(join(tmpdir(), 'robonet-test-'));
  const report = join(folder, 'report.json');
  try {
    const runner = join(root, 'node_modules', 'vitest', 'vitest.mjs');
    const reporters = ['default', 'json', FAILURE_REPORTER].map((name) => `--reporter=${name}`);
    const words = ['run', '--project', project, ...reporters, `--outputFile.json=${report}`];
    const excluded = all ? [] : ['--exclude', '**/*.long.test.ts'];
    const code = await run([...launcher, runner, ...words, ...filters, ...excluded], env);
    const document = await readReport(report);
    return { tally: tallyOfReport(document, code), failures: failuresOfReport(document) };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function readReport(path: string): Promise<unknown> {
  try {
    const report: unknown = JSON.parse(await readFile(path, 'utf8'));
    return report;
  } catch (error) {
    process.stdout.write(`  no report: ${error instanceof Error ? error.message : String(error)}\n`);
    return undefined;
  }
}

async function run(words: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<number> {
  return await new Promise((settle, reject) => {
    const child = spawn(process.execPath, words, {
      cwd: root,
      env: { ...process.env, ...env },
      stdio: ['ignore', 'inherit', 'inherit'],
    });
    child.on('error', reject);
    child.on('exit', (code, signal) => {
      if (signal !== null) process.stdout.write(`  ended by ${signal}\n`);
      settle(code ?? 1);
    });
  });
}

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

async function main(): Promise<number> {
  const { only, all = false, help, wrong } = optionsOf(process.argv.slice(2));
  if (help || wrong !== null) {
    process[wrong === null ? 'stdout' : 'stderr'].write(wrong === null ? USAGE : `test: ${wrong}\n${USAGE}`);
    return wrong === null ? 0 : 64;
  }
  const asked: readonly string[] = only?.split(',') ?? (all ? ALL_STAGES : TEST_STAGES);
  const selected = stageNames.filter((name) => asked.includes(name));
  const unknown = asked.filter((name) => !stageNames.some((stage) => stage === name));
  if (unknown.length > 0) {
    process.stderr.write(`test: there is no stage ${unknown.join(', ')}; the stages are ${stageNames.join(', ')}\n`);
    return 64;
  }
  const tallies: Tally[] = [];
  const times: string[] = [];
  const failures: string[] = [];
  let isBuilt = true;
  for (const name of selected) {
    process.stdout.write(`\n== ${name}\n`);
    if (!isBuilt && stageNames.indexOf(name) > stageNames.indexOf('build')) {
      process.stdout.write('  not run: there is nothing to run it on, as the build failed\n');
      continue;
    }
    const startedAt = performance.now();
    const { tally, failures: found } = await stages[name](all);
    failures.push(...found);
    if (name === 'build') isBuilt = tally.failed === 0;
    tallies.push(tally);
    times.push(`${name} ${((performance.now() - startedAt) / 1000).toFixed(0)} s`);
    process.stdout.write(
      `== ${name}: ${tallyLine(tally)} in ${((performance.now() - startedAt) / 1000).toFixed(1)} s\n`,
    );
  }
  const sum = sumOf(tallies);
  if (failures.length > 0)
    process.stdout.write(
      `\nFailed:\n\n${failures.map((failure) => failure.replaceAll(`${root}/`, '')).join('\n\n')}\n`,
    );
  process.stdout.write(`\n${times.join(' · ')}\n\n${tallyLine(sum)}\n`);
  return sum.failed === 0 ? 0 : 1;
}

process.exitCode = await main();
