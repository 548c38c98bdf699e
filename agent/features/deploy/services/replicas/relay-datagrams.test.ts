import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { frameOf, FrameReader } from './relay-datagrams.ts';

const pieceSizes = fc.array(fc.integer({ min: 1, max: 400 }), { minLength: 1 });

/** Feeds the bytes to a new reader, in pieces whose sizes repeat. */
function readInPieces(bytes, sizes) {
  const reader = new FrameReader();
  const datagrams = [];
  for (let at = 0, turn = 0; at < bytes.length; turn++) {
    const end = at + sizes[turn % sizes.length];
    datagrams.push(...reader.read(bytes.subarray(at, end)));
    at = end;
  }
  return datagrams;
}

test('datagrams keep their flows, bounds and order, however the stream is cut', async () => {
  const payload = fc.uint8Array({ maxLength: 600, size: 'max' }).map((bytes) => Buffer.from(bytes));
  const property = fc.property(fc.array(fc.record({ flow: fc.ipV4(), payload })), pieceSizes, (datagrams, sizes) => {
    expect(readInPieces(Buffer.concat(datagrams.map(frameOf)), sizes)).toEqual(datagrams);
  });
  await fc.assert(property, { seed: 1, numRuns: 100 });
});

test('arbitrary bytes give exactly their complete frames', async () => {
  // Small bytes make short lengths, and so complete frames.
  const streams = fc.array(fc.oneof(fc.constant(0), fc.nat(8), fc.nat(255)), { maxLength: 200, size: 'max' });
  const property = fc.property(streams, pieceSizes, (numbers, sizes) => {
    const bytes = Buffer.from(numbers);
    const framed = Buffer.concat(readInPieces(bytes, sizes).map(frameOf));
    const rest = bytes.subarray(framed.length);
    expect(Buffer.concat([framed, rest])).toEqual(bytes);
    expect(rest.length < 6 || rest.length < 6 + rest.readUInt16BE(4)).toBe(true);
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

test.each([0, 255, 256, 65_507])('a datagram of %i bytes arrives whole', (length) => {
  const datagram = { flow: '127.0.1.2', payload: Buffer.alloc(length, 7) };
  expect(readInPieces(frameOf(datagram), [1_000])).toEqual([datagram]);
});
