/** The messages between `npm run mutate` and the vitest processes that it starts. */

/** One run of a test file. */
export interface Trial {
  readonly file: string;
  /** The id of the guard that is removed. */
  readonly removed?: string;
  /** The full names of the tests to run. If absent, all tests of the file run. */
  readonly tests?: readonly string[];
  /** The timeout of each test and hook. If absent, the vitest project's timeout applies. */
  readonly timeoutMs?: number;
}

export interface TestResult {
  /** The test's full name; empty for the result of the file's hooks and top level. */
  readonly name: string;
  readonly ms: number;
  /** The ids of the guards whose condition held. */
  readonly fired: readonly string[];
  /** The test's errors, each as `Name: message`. Empty if it passed. */
  readonly errors: readonly string[];
}

/** A line of the reporter's output. */
export type RunEvent =
  | { readonly kind: 'started' | 'progress'; readonly path: string }
  | { readonly kind: 'ended'; readonly path: string; readonly results: readonly TestResult[] };

export const EVENT_PREFIX = 'robonet-mutate ';
/** The name of a file in the sandbox's root that lists the trials, by the path of the test file that runs each. */
export const TRIALS_FILE = 'mutate-trials.json';

const CRASH = /\bTypeError\b|Cannot (?:read|set|destructure) propert|is not (?:a function|iterable)/;
const TIMEOUT = /^TimeoutError|(?:Test|Hook) timed out|Timed out in wait|did not succeed in time/;

/**
 * Whether a test failed for a reason other than a TypeError or a timeout. A TypeError or timeout that an assertion only
 * quotes is excluded too.
 */
export function isRealFailure(errors: readonly string[]): boolean {
  return errors.length > 0 && !errors.some((error) => CRASH.test(error) || TIMEOUT.test(error));
}
