/** The long suite builds a simulator for each reverted fix. This test notices at once when an edit outdates one of them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { REVERTED_FIXES } from './reverted-fixes.ts';

const ROOT = join(import.meta.dirname, '../../..');

test.each(REVERTED_FIXES)('the source has the fix that $fix ($commit)', ({ changes }) => {
  for (const { file, from } of changes) {
    const occurrences = readFileSync(join(ROOT, file), 'utf8').split(from).length - 1;
    expect(occurrences, `${file}: ${from}`).toBe(1);
  }
});
