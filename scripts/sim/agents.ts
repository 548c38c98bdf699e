/** `npm run sim -- --world agents`: whole agents with apps, on simulated machines. */
import { EXIT } from '#core/errors/exit-codes.ts';
import { DAY, SECOND } from '#core/time/time.ts';
import { quoteWord } from '#core/terminal/quoting.ts';
import { count, isWrong, readFlags } from '#scripts/words.ts';
import type { Job, Outcome, Sizes } from '#test/sim/agents/job.ts';
import { Simulator } from '#test/sim/agents/launch.ts';

const HELP = `npm run sim -- --world agents [options]

Runs one to four agents with several apps in virtual time, under a random owner and random faults.

  --seed N[,N…]     these seeds; with --seeds, the first one (default 1)
  --seeds N         how many seeds (default 20)
  --steps N[,N…]    only these steps of the seed's plan
  --scenario TEXT   instead, the scripted scenarios whose names contain the text
  --year            instead, a household for 400 days for each seed (default: one seed)
  --days N          the same for N days
  --jobs N          processes at once (default 1)
  --no-shrink       do not search for the fewest steps with which the first failure occurs
  --verbose         print each history, with the agents' logs and the commands' output
  --help            this text

  npm run sim -- --world agents --seeds 1000 --jobs 2
  npm run sim -- --world agents --seed 17 --steps 2,5 --verbose
  npm run sim -- --world agents --scenario failover
  npm run sim -- --world agents --year --seeds 10

Exit: 0 all checks held · 1 one did not · 64 a wrong option.`;

const FLAGS = {
  world: { type: 'string' },
  seed: { type: 'string' },
  seeds: { type: 'string' },
  steps: { type: 'string' },
  scenario: { type: 'string' },
  year: { type: 'boolean', default: false },
  days: { type: 'string' },
  jobs: { type: 'string', default: '1' },
  'no-shrink': { type: 'boolean', default: false },
  verbose: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const;
const SEEDS_DEFAULT = 20;
const YEAR_DAYS = '400';

const print = (...lines: readonly string[]): void => void process.stdout.write(`${lines.join('\n')}\n`);

function refuse(reason: string): number {
  process.stderr.write(`sim: ${reason}; npm run sim -- --world agents --help lists the options\n`);
  return EXIT.usage;
}

export async function runAgentsWorld(words: readonly string[]): Promise<number> {
  const values = readFlags(words, FLAGS);
  if (isWrong(values)) return refuse(values.wrong);
  if (values.help) {
    print(HELP);
    return EXIT.ok;
  }
  const { seed, seeds, steps, scenario, verbose: isVerbose } = values;
  const days = values.days ?? (values.year ? YEAR_DAYS : undefined);
  if (days !== undefined && (steps ?? scenario) !== undefined)
    return refuse('--year and --days go with neither --steps nor --scenario');
  const numbers = [...(seed?.split(',') ?? []), ...(steps?.split(',') ?? []), seeds ?? '1', days ?? '1', values.jobs];
  if (numbers.some((text) => count(text) === undefined))
    return refuse('--seed, --seeds, --steps, --days and --jobs take whole numbers from 1');
  const named = seed?.split(',').map(Number) ?? [1];
  const isRange = seeds !== undefined || (seed ?? scenario ?? days) === undefined;
  const length = Number(seeds ?? SEEDS_DEFAULT);
  const chosen = isRange ? Array.from({ length }, (_, index) => (named[0] ?? 1) + index) : named;

  const simulator = await Simulator.build();
  try {
    const names = scenario === undefined ? [undefined] : await simulator.scenarios(scenario);
    if (names.length === 0) return refuse(`no scenario's name contains "${scenario}"`);
    const options = {
      steps: steps?.split(',').map(Number),
      days: days === undefined ? undefined : Number(days),
      isVerbose,
    };
    const jobs = names.flatMap((name) => chosen.map((each): Job => ({ seed: each, scenario: name, ...options })));
    const outcomes = await simulator.runAll(jobs, Number(values.jobs), report);
    const failed = outcomes.filter(({ violation }) => violation !== undefined);
    const [first] = failed;
    if (first !== undefined && !values['no-shrink'] && !isVerbose) explain(await simulator.shrink(first));
    const hours = outcomes.reduce((sum, { virtualMs }) => sum + virtualMs, 0) / 3_600_000;
    print(`${hours.toFixed(1)} virtual hours`, `${outcomes.length - failed.length} passed, ${failed.length} failed`);
    return failed.length === 0 ? EXIT.ok : EXIT.failed;
  } finally {
    simulator.close();
  }
}

function report({ job, violation, history, virtualMs, trace, sizes }: Outcome): void {
  if (job.isVerbose === true) print(...history);
  const verdict = violation === undefined ? 'ok' : `FAILED ${violation.check}: ${violation.text}`;
  const span = job.days === undefined ? `${Math.round(virtualMs / SECOND)} s` : `${Math.round(virtualMs / DAY)} days`;
  print(`${job.scenario ?? 'seed'} ${job.seed} (${span}, trace ${trace}): ${verdict}`);
  for (const [node, own] of Map.groupBy(sizes, (each) => each.node)) print(`  ${node}: ${sizesText(own)}`);
}

function sizesText(sizes: readonly Sizes[]): string {
  const kibibytes = (bytes: number): number => Math.round(bytes / 1_024);
  const series = (value: (each: Sizes) => number): string => sizes.map(value).join('/');
  return [
    `days ${series(({ day }) => day)}`,
    `state ${series(({ stateBytes }) => kibibytes(stateBytes))} KiB`,
    `journals ${series(({ journalBytes }) => kibibytes(journalBytes))} KiB`,
    `store ${series(({ storeBytes }) => kibibytes(storeBytes))} KiB`,
    `images ${series(({ images }) => images)} of ${series(({ meshImages }) => meshImages)}`,
    `snapshots ${series(({ snapshots }) => snapshots)}`,
  ].join(', ');
}

function optionsOf({ days, scenario, steps }: Job): string {
  if (days !== undefined) return `--days ${days}`;
  return scenario === undefined ? `--steps ${steps?.join(',')}` : `--scenario ${quoteWord(scenario)}`;
}

function explain({ job, history }: Outcome): void {
  print('', ...history, `npm run sim -- --world agents --seed ${job.seed} ${optionsOf(job)} --verbose`, '');
}
