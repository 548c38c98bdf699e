import { expect, test } from 'vitest';
import { describeMovedData } from './describe-move.ts';

test.each([true, undefined])('a takeover warns of files beside a mounted file if the app has one: %s', (mountsFile) => {
  const text = describeMovedData({ from: 'b', lostSince: 1, behindMs: 2_000, mountsFile });
  expect(text.includes('Files beside its mounted file stay on b')).toBe(mountsFile === true);
});
