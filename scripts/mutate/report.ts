/** The result of `npm run mutate`, as JSON and as text. */
import type { Verdict } from './judge.ts';
import type { Guard } from './population.ts';

export type GuardReport = Pick<Guard, 'id' | 'area' | 'kind' | 'file' | 'line'> & {
  readonly condition: string;
} & Verdict;

export interface Report {
  /** The seed with which the guards were selected; null if they were named with `--guard`. */
  readonly seed: number | null;
  readonly commit: string;
  readonly population: number;
  readonly noticed: number;
  readonly guards: readonly GuardReport[];
}

const REASONS = {
  'never-fires': 'no test makes it fire',
  'tests-pass': 'the tests that make it fire pass without it',
  'crash-or-timeout': 'tests fail only by a TypeError or a timeout, or also with it',
};

export function guardReport({ id, area, kind, file, line, text }: Guard, verdict: Verdict): GuardReport {
  return { id, area, kind, file, line, condition: text, ...verdict };
}

export function describeGuard(guard: GuardReport): string {
  const result = guard.outcome === 'noticed' ? `noticed by ${guard.testFile} > ${guard.test}` : REASONS[guard.outcome];
  const error = 'error' in guard ? `  ${guard.error.split('\n')[0] ?? ''}\n` : '';
  return `${guard.id}  ${guard.file}:${guard.line}\n  if (${guard.condition})\n  ${result}\n${error}`;
}

/** Formats the report as text. For a random selection, it lists only the guards that no test noticed. */
export function describeReport({ seed, commit, population, noticed, guards }: Report): string {
  const listed = guards.filter(({ outcome }) => seed === null || outcome !== 'noticed');
  const percent = Math.floor((100 * noticed) / guards.length);
  const origin = seed === null ? '' : `, drawn from ${population} with seed ${seed}`;
  const total = `The tests noticed ${noticed} of ${guards.length} guards (${percent} %)${origin}, at ${commit}.\n`;
  return [...listed.map(describeGuard), total].join('\n');
}
