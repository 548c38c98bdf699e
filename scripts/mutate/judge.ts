/** Draws guards, and finds out for each whether a test fails without it. */
import { hash } from 'node:crypto';
import type { Firings } from './firings.ts';
import { isRealFailure, type TestResult, type Trial } from './protocol.ts';

export type Verdict =
  | { readonly outcome: 'noticed'; readonly testFile: string; readonly test: string; readonly error: string }
  /** The tests failed only by a TypeError or a timeout, or failed with the guard in place too. */
  | { readonly outcome: 'crash-or-timeout'; readonly error: string }
  | { readonly outcome: 'never-fires' | 'tests-pass' };

export interface Judging {
  readonly firings: Pick<Firings, 'trialsFor' | 'passingTests'>;
  /** Runs the trials, and returns the results of each trial that ended. */
  readonly run: (trials: readonly Trial[]) => Promise<ReadonlyMap<Trial, readonly TestResult[]>>;
  /** How many test files are tried for a guard. */
  readonly filesMax: number;
}

/**
 * Selects `count` guards at random. A guard's rank depends only on the seed and its id, so a seed selects much the same
 * guards after an edit.
 */
export function draw<Item extends { readonly id: string }>(
  guards: readonly Item[],
  seed: number,
  count: number,
): Item[] {
  return guards
    .map((guard) => ({ guard, rank: hash('sha256', `${seed} ${guard.id}`) }))
    .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))
    .slice(0, count)
    .map(({ guard }) => guard);
}

/**
 * Finds for each guard whether a test fails without it. Each round tries the next test file of every guard that is not
 * noticed yet. A failure counts only if the same tests pass with the guard.
 */
export async function judge(
  ids: readonly string[],
  { firings, run, filesMax }: Judging,
): Promise<Map<string, Verdict>> {
  const verdicts = new Map<string, Verdict>();
  const queues = new Map<string, Trial[]>();
  for (const id of ids) {
    const trials = firings.trialsFor(id).slice(0, filesMax);
    queues.set(id, trials);
    verdicts.set(id, { outcome: trials.length === 0 ? 'never-fires' : 'tests-pass' });
  }
  for (;;) {
    const round = [...queues.values()].flatMap((queue) => queue.splice(0, 1));
    if (round.length === 0) return verdicts;
    const results = await run(round);
    const failures = new Map<Trial, TestResult>();
    for (const trial of round) {
      const ended = results.get(trial);
      const failure = ended?.find(({ errors }) => isRealFailure(errors));
      if (failure !== undefined) failures.set(trial, failure);
      const [error] = ended?.flatMap(({ errors }) => errors) ?? ['its process hung or ended'];
      if (error !== undefined) verdicts.set(trial.removed ?? '', { outcome: 'crash-or-timeout', error });
    }
    const controls = controlsOf([...failures.keys()]);
    const controlResults = await run([...new Set(controls.values())]);
    for (const [trial, { name, errors }] of failures) {
      const { file, removed = '' } = trial;
      const control = controlResults.get(controls.get(trial) ?? trial)?.find((result) => result.name === name);
      const hasFired = results.get(trial)?.some(({ fired }) => fired.includes(removed)) === true;
      const allTests = firings.passingTests(file);
      if (control?.errors.length === 0 && hasFired) {
        verdicts.set(removed, { outcome: 'noticed', testFile: file, test: name, error: errors[0] ?? '' });
        queues.delete(removed);
      } else if ((trial.tests?.length ?? 0) < allTests.length) {
        // The selected tests depend on earlier ones of their file.
        queues.get(removed)?.unshift({ file, removed, tests: allTests });
        verdicts.set(removed, { outcome: 'tests-pass' });
      }
    }
  }
}

/**
 * Returns a control run for each trial: the same tests with no guard removed. Trials of the same tests share a control
 * run.
 */
function controlsOf(trials: readonly Trial[]): Map<Trial, Trial> {
  const controls = new Map<Trial, Trial>();
  for (const group of Map.groupBy(trials, ({ file, tests }) => JSON.stringify([file, tests])).values()) {
    const { removed: _, ...control } = group[0] as Trial;
    for (const trial of group) controls.set(trial, control);
  }
  return controls;
}
