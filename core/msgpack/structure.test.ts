import { expect, test } from 'vitest';
import { decodeStructure, encodeStructure } from './structure.ts';

const values = [
  null,
  true,
  false,
  0,
  -7,
  1.5,
  2 ** 40,
  '',
  'a text longer than thirty-two characters, so that its head takes more than a byte',
  new Uint8Array([1, 2, 3]),
  [],
  [[], [1, [2]]],
  {},
  { b: 1, a: { c: null } },
  new Map<string, unknown>([
    ['z', new Set(['y', 'x'])],
    ['a', new Map([[1, new Uint8Array(300)]])],
  ]),
  Array.from({ length: 40_000 }, (_, at) => at),
];

test('a value survives, as what it was; cut or lengthened bytes are none', () => {
  for (const value of values) {
    const bytes = encodeStructure(value);
    expect(decodeStructure(bytes)).toEqual(value);
    expect(decodeStructure(Uint8Array.of(...bytes.subarray(0, 100), ...bytes.subarray(100), 0xc0))).toBe(undefined);
    for (let length = 0; length < Math.min(200, bytes.length); length += 1)
      expect(decodeStructure(bytes.subarray(0, length))).toBe(undefined);
  }
});

test('equal objects give equal bytes, whoever wrote their members first; the order of a map is part of it', () => {
  expect(encodeStructure({ a: 1, b: 2, c: undefined })).toEqual(encodeStructure({ b: 2, a: 1 }));
  const pairs = [
    ['a', 1],
    ['b', 2],
  ] as const;
  expect(encodeStructure(new Map(pairs))).not.toEqual(encodeStructure(new Map(pairs.toReversed())));
});

test('what is read does not lie in the bytes, meets no prototype, and does not go on for ever', () => {
  const bytes = encodeStructure({ deep: new Uint8Array([1, 2, 3]) });
  const value = decodeStructure(bytes);
  bytes.fill(0);
  expect(value).toEqual({ deep: new Uint8Array([1, 2, 3]) });
  const named = decodeStructure(encodeStructure(JSON.parse('{"__proto__": {"isAdmin": true}}')));
  expect((named as { isAdmin?: boolean }).isAdmin).toBe(undefined);
  let nested: unknown = 1;
  for (let depth = 0; depth < 100; depth += 1) nested = [nested];
  expect(decodeStructure(encodeStructure(nested))).toBe(undefined);
});
