import { createCipheriv, randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { update } from './cipher-update.ts';

test.each([0, 16_000, 16_001, 200_000])('%i bytes give the same ciphertext and tag as in one piece', (length) => {
  const input = randomBytes(length);
  const cipher = () =>
    createCipheriv('chacha20-poly1305', new Uint8Array(32), new Uint8Array(12), { authTagLength: 16 });
  const sliced = cipher();
  const whole = cipher();
  const actual = Buffer.concat([update(sliced, input), sliced.final(), sliced.getAuthTag()]);
  expect(actual.equals(Buffer.concat([whole.update(input), whole.final(), whole.getAuthTag()]))).toBe(true);
});
