/** What `npm run mutate` and the vitest processes that it starts tell each other. */

/** One run of a test file. */
export interface Trial {
  readonly file: string;
  /** The id of the guard that is removed. */
  readonly removed?: string;
  /** The full names of the tests to run; all without it. */
  readonly tests?: readonly string[];
  /** Of each test and hook; the project's without it. */
  readonly timeoutMs?: number;
}

export interface TestResult {
  /** Empty for the hooks and the top level of the file. */
  readonly name: string;
  readonly ms: number;
  /** The ids of the guards whose condition held. */
  readonly fired: readonly string[];
  /** As `Name: message`. Empty if the test passed. */
  readonly errors: readonly string[];
}

/** A line of the reporter's output. */
export type RunEvent =
  | { readonly kind: 'started' | 'progress'; readonly path: string }
  | { readonly kind: 'ended'; readonly path: string; readonly results: readonly TestResult[] };

export const EVENT_PREFIX = 'robonet-mutate ';
/** In the sandbox's root: the trials, by the path of the file that runs each. */
export const TRIALS_FILE = 'mutate-trials.json';

const CRASH = /\bTypeError\b|Cannot (?:read|set|destructure) propert|is not (?:a function|iterable)/;
const TIMEOUT = /^TimeoutError|(?:Test|Hook) timed out|Timed out in wait|did not succeed in time/;

/** Whether a test failed for another reason than a TypeError or a timeout, also one that an assertion only quotes. */
export function isRealFailure(errors: readonly string[]): boolean {
  return errors.length > 0 && !errors.some((error) => CRASH.test(error) || TIMEOUT.test(error));
}
