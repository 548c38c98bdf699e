import { expect, test } from 'vitest';
import { returnOnceSent, takeSendBuffer } from './send-buffers.ts';

test('a buffer is reused only after all of it was sent, and only once', () => {
  const first = takeSendBuffer(100_000);
  expect(returnOnceSent(first.subarray(0, 70_000))).toBeUndefined();
  const sent = returnOnceSent(first)!;
  expect(returnOnceSent(first)).toBeUndefined();
  expect(takeSendBuffer(100_000).buffer === first.buffer).toBe(false);
  sent();
  expect([200_000, 200_000].map((length) => takeSendBuffer(length).buffer === first.buffer)).toEqual([true, false]);
});
