import { expect, test } from 'vitest';
import { pack, unpack } from './payload.ts';

test('packed bytes and unpacked byte strings are copies', () => {
  const first = pack([Uint8Array.of(1)]);
  pack([Uint8Array.of(2)]);
  const [bytes] = unpack(first) as [Uint8Array];
  first.fill(0);
  expect([...bytes]).toEqual([1]);
});

test('a small message does not keep the buffer of a large one alive', () => {
  const large = 'x'.repeat(1_000_000);
  expect(unpack(pack(large))).toBe(large);
  expect(pack(1).buffer.byteLength).toBeLessThan(100_000);
});

test('a map is plain MessagePack, without its undefined values', () => {
  expect([...pack({ a: 1, b: undefined })]).toEqual([0x81, 0xa1, 0x61, 1]);
});

test.each([0, 20, 70, 300, 70_000])('a text of %i characters keeps its byte order mark', (length) => {
  const text = `\uFEFF${'x'.repeat(length)}`;
  const value = { name: 'größe.csv', texts: [text, text.slice(1), text], bytes: Buffer.from(text), at: 1.5 };
  expect(unpack(pack(value))).toEqual(value);
});
