import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { createRng } from '#core/random/random.ts';
import { FrameReader, FrameWriter } from './frames.ts';

test('frames arrive whole and in order however the stream is split', async () => {
  const rng = createRng('frames');
  const below = (bound) => Math.floor(rng.next() * bound);
  for (let round = 0; round < 50; round += 1) {
    const sent = Array.from({ length: below(6) }, (_, id) => ({
      header: [id],
      data: Buffer.alloc([0, below(9), below(70_000)][below(3)], id),
    }));
    const writer = new FrameWriter();
    for (const { header, data } of sent) writer.write(header, [data.subarray(0, 3), data.subarray(3)]);
    writer.end();
    const bytes = await buffer(writer);
    const pieces = [];
    for (let at = 0; at < bytes.length; at += pieces.at(-1).length)
      pieces.push(bytes.subarray(at, at + below(below(2) === 0 ? 12 : 40_000)));
    const reader = new FrameReader();
    const received = pieces.flatMap((piece) => [...reader.push(piece)]);
    expect(received.map(({ header }) => header)).toEqual(sent.map(({ header }) => header));
    expect(received.every(({ data }, index) => Buffer.concat(data).equals(sent[index].data))).toBe(true);
  }
});

test('an oversized frame is refused before it is buffered', () => {
  expect(() => [...new FrameReader().push(Buffer.alloc(8, 0xff))]).toThrow('too large');
});
