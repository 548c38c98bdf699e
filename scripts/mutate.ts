/** `npm run mutate`: removes guards that it draws by seed, one at a time, and reports those whose removal no test notices. */
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join, resolve } from 'node:path';
import { EXIT } from '#core/errors/exit-codes.ts';
import { tryLock } from '#core/node/process-lock.ts';
import { Firings } from '#scripts/mutate/firings.ts';
import { draw, judge, type Verdict } from '#scripts/mutate/judge.ts';
import { AREA_NAMES, findGuards, type Guard } from '#scripts/mutate/population.ts';
import type { TestResult, Trial } from '#scripts/mutate/protocol.ts';
import { describeReport, guardReport, type Report } from '#scripts/mutate/report.ts';
import { projectFiles, Sandbox, sandboxName } from '#scripts/mutate/sandbox.ts';
import { SCOPES, testFilesFor } from '#scripts/mutate/test-files.ts';
import { count, isWrong, readFlags, unknownWord, type Wrong } from '#scripts/words.ts';

const HELP = `npm run mutate -- [options]

Removes guards from the code that protects data or rights, one at a time in a copy of the project, and runs the unit and
simulator tests of CI that make each fire. A guard is noticed if one then fails, other than by a TypeError or a timeout.
The first run records which tests those are, in several minutes. Later runs record only what has changed.

  --seed N        the draw (default: a new one, which the report names)
  --count N       how many guards to draw (default 60); a number beyond the population takes all
  --area NAME     draw only from ${AREA_NAMES.join(', ')}
  --guard GUARD   draw nothing and try this guard: an id, FILE:LINE, or a file or folder for all of its guards; repeatable
  --files N       how many test files to try for a guard in each scope, cheapest first (default 5)
  --tests SCOPE   how far to go for a survivor: light (its component's tests that start no agent or program),
                  near (all of its component's tests; the default) or all (every unit and simulator test)
  --record-all    discard the recording first; do this after a change of a test kit, or of which code a test reaches
  --json          the report as JSON
  --help          this text

  npm run mutate
  npm run mutate -- --seed 7 --count 20 --area volumes
  npm run mutate -- --guard mesh/store/rules.ts

Exit: 0 all were noticed · 1 some survived · 64 a wrong option · 69 another run is using this checkout.
`;

const FLAGS = {
  seed: { type: 'string' },
  count: { type: 'string', default: '60' },
  area: { type: 'string' },
  guard: { type: 'string', multiple: true },
  files: { type: 'string', default: '5' },
  tests: { type: 'string', default: 'near' },
  'record-all': { type: 'boolean', default: false },
  json: { type: 'boolean', default: false },
  help: { type: 'boolean', short: 'h', default: false },
} as const;

const root = resolve(import.meta.dirname, '..');
const CACHE = join(root, 'node_modules/.cache/mutate/firings.json');

type Flags = Exclude<ReturnType<typeof readFlags<typeof FLAGS>>, Wrong>;

interface Selection {
  readonly seed: number | null;
  readonly population: number;
  readonly guards: readonly Guard[];
}

function isNamedBy({ id, file, line }: Guard, name: string): boolean {
  const path = name.replace(/^\.\/|\/$/g, '');
  return [id, file, `${file}:${line}`].includes(path) || file.startsWith(`${path}/`);
}

function select(flags: Flags, all: readonly Guard[]): Selection | Wrong {
  const { area, guard: names } = flags;
  const notNumber = (['seed', 'count', 'files'] as const).find((flag) => count(flags[flag] ?? '1') === undefined);
  if (notNumber !== undefined) return { wrong: `--${notNumber} takes a whole number from 1` };
  if (area !== undefined && !AREA_NAMES.includes(area)) return unknownWord('area', area, AREA_NAMES);
  if (!SCOPES.some((scope) => scope === flags.tests)) return unknownWord('scope', flags.tests, SCOPES);
  const population = all.filter((guard) => area === undefined || guard.area === area);
  if (population.length === 0) return { wrong: `the area ${area} has no guards` };
  if (names === undefined) {
    const seed = Number(flags.seed ?? randomInt(1, 1_000_000));
    return { seed, population: population.length, guards: draw(population, seed, Number(flags.count)) };
  }
  const unknown = names.find((name) => !population.some((guard) => isNamedBy(guard, name)));
  if (unknown !== undefined)
    return { wrong: `"${unknown}" names no guard; scripts/mutate/population.ts says what counts as one` };
  const guards = population.filter((guard) => names.some((name) => isNamedBy(guard, name)));
  return { seed: null, population: population.length, guards };
}

function showProgress(activity: string, done: number, total: number): void {
  const text = `${activity}: ${done} of ${total}`;
  if (process.stderr.isTTY) process.stderr.write(`\r${text}${done === total ? '\n' : ''}`);
  else if (done % 20 === 0 || done === total) process.stderr.write(`${text}\n`);
}

async function runTrials(
  sandbox: Sandbox,
  activity: string,
  trials: readonly Trial[],
  onResults?: (trial: Trial, results: readonly TestResult[]) => void,
): Promise<Map<Trial, readonly TestResult[]>> {
  const ended = new Map<Trial, readonly TestResult[]>();
  if (trials.length > 0) showProgress(activity, 0, trials.length);
  await sandbox.run(trials, (trial, results) => {
    ended.set(trial, results);
    onResults?.(trial, results);
    showProgress(activity, ended.size, trials.length);
  });
  return ended;
}

async function judgeAll(guards: readonly Guard[], all: readonly Guard[], flags: Flags): Promise<Map<string, Verdict>> {
  const files = projectFiles(root);
  using sandbox = new Sandbox(root, files, all, availableParallelism() + 1);
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => {
      sandbox[Symbol.dispose]();
      process.kill(process.pid, signal);
    });
  const run = (trials: readonly Trial[]): ReturnType<typeof runTrials> =>
    runTrials(sandbox, trials[0]?.removed === undefined ? 'Confirming failures' : 'Removing guards', trials);
  const verdicts = new Map<string, Verdict>();
  const tried = new Set<string>();
  for (const scope of SCOPES.slice(0, SCOPES.findIndex((each) => each === flags.tests) + 1)) {
    const open = guards.filter(({ id }) => verdicts.get(id)?.outcome !== 'noticed');
    if (open.length === 0) break;
    const sources = open.map(({ file }) => file);
    const tests = testFilesFor(root, files, sources, scope).filter((file) => !tried.has(file));
    const firings = new Firings(CACHE, sandbox.folder, tests);
    const outdated = firings.outdated(all).map((file) => ({ file }));
    await runTrials(sandbox, `Recording ${scope} tests`, outdated, ({ file }, results) =>
      firings.record(file, results),
    );
    const ids = open.map(({ id }) => id);
    for (const [id, verdict] of await judge(ids, { firings, run, filesMax: Number(flags.files) })) {
      if (verdict.outcome === 'noticed') firings.rememberNoticed(id, verdict.testFile);
      if (verdict.outcome !== 'never-fires') verdicts.set(id, verdict);
    }
    for (const file of tests) tried.add(file);
  }
  return verdicts;
}

async function mutate(selection: Selection, all: readonly Guard[], flags: Flags): Promise<Report> {
  const words = ['describe', '--always', '--dirty', '--exclude=*'];
  const commit = execFileSync('git', words, { cwd: root, encoding: 'utf8' }).trim();
  const verdicts = await judgeAll(selection.guards, all, flags);
  const guards = selection.guards.map((guard) =>
    guardReport(guard, verdicts.get(guard.id) ?? { outcome: 'never-fires' }),
  );
  const noticed = guards.filter(({ outcome }) => outcome === 'noticed').length;
  return { seed: selection.seed, commit, population: selection.population, noticed, guards };
}

function refuse({ wrong }: Wrong): number {
  process.stderr.write(`mutate: ${wrong}\nSee npm run mutate -- --help.\n`);
  return EXIT.usage;
}

async function main(): Promise<number> {
  const flags = readFlags(process.argv.slice(2), FLAGS);
  if (isWrong(flags)) return refuse(flags);
  if (flags.help) {
    process.stdout.write(HELP);
    return 0;
  }
  const all = findGuards(root, projectFiles(root));
  const selection = select(flags, all);
  if (isWrong(selection)) return refuse(selection);
  if ((await tryLock(sandboxName(root))) === undefined) {
    process.stderr.write('mutate: another run is using this checkout. Wait until it has ended.\n');
    return EXIT.unavailable;
  }
  if (flags['record-all']) rmSync(CACHE, { force: true });
  const report = await mutate(selection, all, flags);
  process.stdout.write(flags.json ? `${JSON.stringify(report, null, 2)}\n` : describeReport(report));
  return report.noticed === report.guards.length ? 0 : 1;
}

process.exitCode = await main();
