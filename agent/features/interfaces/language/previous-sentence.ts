/** The last sentence of `robonet do`, kept in the user's own folder so that the next can correct it. */
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '#agent/platform/time/clock.ts';
import { asInvokingUser, type Environment } from '#mesh/driver/operator/user-folder.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';

const FILE = 'last-sentence.txt';

export function loadPrevious(env: Environment): string | undefined {
  try {
    return asInvokingUser(env, (folder) => {
      const file = join(folder, FILE);
      return Math.abs(systemClock.wall() - statSync(file).mtimeMs) < LIMITS.correctableMs
        ? readFileSync(file, 'utf8')
        : undefined;
    });
  } catch {
    return undefined;
  }
}

/**
 * Saves the sentence for a later correction. Ignores errors: without a writable folder, the only effect is that the
 * next correction is refused.
 */
export function savePrevious(env: Environment, sentence: string): void {
  try {
    asInvokingUser(env, (folder) => {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      writeFileSync(join(folder, FILE), sentence, { mode: 0o600 });
    });
  } catch {
    return;
  }
}
