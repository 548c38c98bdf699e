import fc from 'fast-check';
import { Packr } from 'msgpackr/index-no-eval';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { pack, unpack } from './payload.ts';
import { packPlain, unpackPlain } from './plain-payload.ts';
import { compileCodec } from './schema-codec.ts';

const library = new Packr({
  useRecords: false,
  variableMapSize: true,
  skipValues: [undefined],
  copyBuffers: true,
  int64AsType: 'number',
});
const RUNS = { seed: 1, numRuns: 500 };
const text = fc.oneof(
  fc.string({ maxLength: 40 }),
  fc.string({ unit: 'binary' }),
  fc.constantFrom('__proto__', 'constructor', '\ufeffa', '\ud800', 'é'.repeat(20), 'x'.repeat(300), '1'),
);
const { value: values } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(
      text,
      fc.nat(),
      fc.integer(),
      fc.maxSafeInteger(),
      fc.double(),
      fc.boolean(),
      fc.uint8Array(),
      fc.constantFrom(null, undefined, new Date(0)),
    ),
    fc.array(tie('value'), { maxLength: 18, size: 'medium' }),
    fc.dictionary(text, tie('value'), { maxKeys: 18, size: 'medium' }),
  ),
}));

test('payloads have the bytes and values that msgpackr gives them', () => {
  fc.assert(
    fc.property(values, (value) => {
      const bytes = pack(value);
      expect(Buffer.from(bytes).toString('hex')).toBe(Buffer.from(library.pack(value)).toString('hex'));
      expect(unpack(bytes)).toEqual(library.unpack(bytes));
    }),
    { ...RUNS, numRuns: 200 },
  );
});

test('the fast path reads damaged bytes as msgpackr does, or not at all', () => {
  const sample = {
    id: 100_000,
    text: 'a longer text, with é in it',
    list: [1.5, null, true, Uint8Array.of(1, 2)],
    map: { key: 'value', other: 300 },
  };
  const whole = packPlain(sample)!;
  expect(unpackPlain(Uint8Array.from(whole))).toEqual(sample);
  for (let length = 0; length < whole.length; length += 1)
    expect(unpackPlain(whole.subarray(0, length))).toBeUndefined();
  fc.assert(
    fc.property(fc.nat(whole.length - 1), fc.nat(255), (at, byte) => {
      const bytes = Uint8Array.from(whole).with(at, byte);
      const value = unpackPlain(bytes);
      if (value !== undefined) expect(value).toEqual(library.unpack(bytes));
    }),
    RUNS,
  );
});

test('packed bytes and unpacked byte strings are copies', () => {
  const first = pack([Uint8Array.of(1)]);
  pack([Uint8Array.of(2)]);
  const [bytes] = unpack(first) as [Uint8Array];
  first.fill(0);
  expect([...bytes]).toEqual([1]);
});

test('large and deep values are left to msgpackr', () => {
  const deep = Array.from({ length: 100 }).reduce((inner) => [inner], 1);
  for (const value of [deep, 'x'.repeat(70_000), Array.from({ length: 70_000 }, (_, index) => index)]) {
    expect(packPlain(value)).toBeUndefined();
    expect(unpack(pack(value))).toEqual(value);
  }
});

test("a schema's codec gives the same values as the general one, also for values of another shape", () => {
  const item = z.object({ a: z.int(), 'b"\n': z.string().optional() });
  const codec = compileCodec(z.object({ id: z.int(), item: item.nullable(), items: z.array(item).default([]) }));
  const items = fc.oneof(
    fc.record({ 'b"\n': text, a: values, other: values }, { requiredKeys: [] }),
    fc.record({ a: fc.nat() }),
    values,
  );
  const shaped = fc.record(
    { id: values, item: items, items: fc.oneof(fc.array(items, { maxLength: 3 }), values) },
    { requiredKeys: [], noNullPrototype: true },
  );
  fc.assert(
    fc.property(shaped, (value) => {
      const expected = library.unpack(library.pack(value));
      expect(library.unpack(pack(value, codec))).toEqual(expected);
      for (const bytes of [pack(value), pack(value, codec)]) expect(unpack(bytes, codec)).toEqual(expected);
    }),
    { ...RUNS, numRuns: 200 },
  );
  const value = { items: [{ 'b"\n': 'x', a: 1 }, { a: 2 }], item: null };
  const whole = packPlain(value, codec)!;
  expect(unpackPlain(whole, codec)).toStrictEqual(value);
  for (let length = 0; length < whole.length; length += 1)
    expect(unpackPlain(whole.subarray(0, length), codec)).toBeUndefined();
});
