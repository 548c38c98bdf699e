/** Programs of the system that look for something, at the lowest priority and within bounds. */
import { execFile } from 'node:child_process';
import type { Millis } from '#core/time/time.ts';
import { QUESTION_LIMITS as LIMITS } from '#agent/features/queries/declarations/limits.ts';

const ENVIRONMENT = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', LANG: 'C.UTF-8' };

/** What a program printed, as far as it came; null where there is no such program, or it failed and printed nothing. */
export function outputOf(program: string, words: readonly string[], timeoutMs: Millis = LIMITS.searchMsMax): Promise<string | null> {
  return new Promise((resolve) => {
    const options = { timeout: timeoutMs, maxBuffer: 4 * 1024 * 1024, cwd: '/', env: ENVIRONMENT };
    execFile('nice', ['-n', '19', program, ...words], options, (error, stdout) => {
      resolve(error !== null && stdout === '' ? null : stdout);
    });
  });
}
