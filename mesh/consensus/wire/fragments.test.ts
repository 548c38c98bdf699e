import { expect, test } from 'vitest';
import { bytesEqual } from '#core/bytes/bytes.ts';
import { fragment, Reassembler } from './fragments.ts';

test.each([10, 3_936, 3_937, 7_840, 131_072])('a body of %i bytes crosses the smallest link', (length) => {
  const body = Uint8Array.from({ length }, (_, index) => index % 251);
  const parts = fragment(body, 3_936);
  const reassembler = new Reassembler();
  const link = {};
  expect(Math.max(...parts.map((part) => part.length))).toBeLessThanOrEqual(3_936);
  expect(parts.flatMap((part) => reassembler.take(link, part) ?? []).map((whole) => bytesEqual(whole, body))).toEqual([
    true,
  ]);
});

test('fragments beyond the largest message are not collected', () => {
  const parts = fragment(new Uint8Array(300_000), 60_000);
  const reassembler = new Reassembler();
  const link = {};
  expect(parts.slice(0, 3).map((part) => reassembler.take(link, part) === part)).toEqual([false, false, true]);
});
