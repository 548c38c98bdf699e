/**
 * `npm run sim -- --world approvals`: runs random traces of high-risk commands among faulty voters, and reports the
 * outcomes.
 */
import { isDeepStrictEqual } from 'node:util';
import { EXIT } from '#core/errors/exit-codes.ts';
import { count, isWrong, readFlags } from '#scripts/words.ts';
import { type ApprovalsResult, runApprovalsTrace } from '#test/sim/approvals/world.ts';
import { KeyRegistry } from '#test/sim/crypto/sim-crypto.ts';

const HELP = `npm run sim -- --world approvals [options]

Asks 2 to 7 voters for high-risk commands while they are parted, restarted, exchanged and lied to, and checks that nothing
runs without a certificate, twice or out of turn. docs/internals/simulation.md says what is modelled.

  --seeds N         how many traces (default 200)
  --seed N          first seed (default 1); alone, it runs this one trace
  --twice           run every trace twice and compare what they came to
  --json            the report as JSON
  --help            this text

  npm run sim -- --world approvals --seeds 3000 --twice

Exit: 0 all held · 1 something did not · 64 a wrong option.
`;

const FLAGS = {
  world: { type: 'string' },
  seeds: { type: 'string' },
  seed: { type: 'string' },
  twice: { type: 'boolean', default: false },
  json: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const;

const STEPS = 60;
const SEEDS_DEFAULT = 200;
const COUNTED = ['certified', 'ran', 'vetoed', 'expired', 'voided'] as const;

/** Runs the approvals simulation with these command-line arguments, and returns the exit code. */
export function runApprovalsWorld(
  words: readonly string[],
  print: (text: string) => void,
  say: (text: string) => void,
): number {
  const refuse = (why: string): number => {
    say(`sim: ${why}; npm run sim -- --world approvals --help lists the options`);
    return EXIT.usage;
  };
  const values = readFlags(words, FLAGS);
  if (isWrong(values)) return refuse(values.wrong);
  if (values.help) {
    print(HELP);
    return EXIT.ok;
  }
  const from = count(values.seed ?? '1');
  const traces = count(values.seeds ?? (values.seed === undefined ? String(SEEDS_DEFAULT) : '1'));
  if (from === undefined || traces === undefined) return refuse('--seed and --seeds are whole numbers from 1');
  const sums = { certified: 0, ran: 0, vetoed: 0, expired: 0, voided: 0 };
  const failures: { readonly seed: number; readonly checker: string; readonly text: string }[] = [];
  for (let seed = from; seed < from + traces; seed += 1) {
    const result = trace(seed, values.twice);
    for (const name of COUNTED) sums[name] += result[name];
    const [first] = result.violations;
    if (first !== undefined) failures.push({ seed, checker: first.checker, text: first.what });
  }
  if (values.json) print(JSON.stringify({ traces, failures, sums }, null, 2));
  else {
    for (const { seed, checker, text } of failures)
      print(`seed ${seed}, ${checker}: ${text}\n  npm run sim -- --world approvals --seed ${seed} --twice`);
    print(
      `${COUNTED.map((name) => `${sums[name]} ${name}`).join(', ')}\n\n${traces} traces, ${failures.length} in which something did not hold`,
    );
  }
  return failures.length === 0 ? EXIT.ok : EXIT.failed;
}

function trace(seed: number, twice: boolean): ApprovalsResult {
  const run = (): ApprovalsResult => runApprovalsTrace(new KeyRegistry().port(), seed, STEPS);
  const result = run();
  return !twice || isDeepStrictEqual(result, run())
    ? result
    : { ...result, violations: [{ checker: 'reproducible', what: 'the second run was another one' }] };
}
