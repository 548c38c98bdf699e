/** Counts tests, and shortens failures for the end of a run. */
import { stripVTControlCharacters } from 'node:util';

export interface Tally {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
}

/** How much of a failure's message the recap repeats. */
const RECAP_LINES = 8;
const RECAP_WIDTH = 300;

/** The name of a failure with the first lines of its message. The log has the whole message. */
export function recap(name: string, message: string): string {
  const lines = stripVTControlCharacters(message)
    .split('\n')
    .filter((line) => line.trim() !== '')
    .slice(0, RECAP_LINES)
    .map((line) => `    ${line.slice(0, RECAP_WIDTH)}`);
  return [name, ...lines].join('\n');
}

export function sumOf(tallies: readonly Tally[]): Tally {
  return tallies.reduce(
    (sum, part) => ({
      passed: sum.passed + part.passed,
      failed: sum.failed + part.failed,
      skipped: sum.skipped + part.skipped,
    }),
    { passed: 0, failed: 0, skipped: 0 },
  );
}

/** Formats the totals as the last line of `npm test`. */
export function tallyLine({ passed, failed, skipped }: Tally): string {
  return `${passed} passed, ${failed} failed, ${skipped} skipped`;
}
