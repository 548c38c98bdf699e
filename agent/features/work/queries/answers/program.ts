/** Runs system programs at the lowest priority, with time and output limits. */
import { execFile } from 'node:child_process';
import type { Millis } from '#core/time/time.ts';
import { QUESTION_LIMITS as LIMITS } from '#agent/features/work/queries/public/limits.ts';

const ENVIRONMENT = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', LANG: 'C.UTF-8' };

/** A program's output, possibly partial. Null if the program is missing, or failed without output. */
export function outputOf(
  program: string,
  words: readonly string[],
  timeoutMs: Millis = LIMITS.searchMsMax,
): Promise<string | null> {
  return new Promise((resolve) => {
    const options = { timeout: timeoutMs, maxBuffer: 4 * 1024 * 1024, cwd: '/', env: ENVIRONMENT };
    execFile('nice', ['-n', '19', program, ...words], options, (error, stdout) => {
      resolve(error !== null && stdout === '' ? null : stdout);
    });
  });
}
