import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { BLOCK_BYTES, handOver, joinIntoBlocks, releaseIfHandedOver, takeBlock } from './block-pool.ts';

test('a block is reused once, and only after all of it was handed over and sent', () => {
  const block = takeBlock(BLOCK_BYTES);
  const isReused = () => takeBlock(BLOCK_BYTES).buffer === block.buffer;
  releaseIfHandedOver(block);
  releaseIfHandedOver(handOver(block.subarray(1)));
  handOver(block);
  expect(isReused()).toBe(false);
  releaseIfHandedOver(block);
  releaseIfHandedOver(block);
  expect([isReused(), isReused()]).toEqual([true, false]);
});

test.each([[[]], [[1, 0, 2]], [[BLOCK_BYTES]], [[7, 3 * BLOCK_BYTES, 65_536]]])(
  'pieces of %j bytes are joined without a change',
  async (sizes) => {
    const pieces = sizes.map((size) => randomBytes(size));
    const whole = Buffer.concat(pieces);
    const copies = [];
    for await (const block of joinIntoBlocks(pieces)) {
      copies.push(Buffer.from(block));
      releaseIfHandedOver(block);
    }
    expect(copies).toHaveLength(Math.ceil(whole.length / BLOCK_BYTES));
    expect(Buffer.concat(copies).equals(whole)).toBe(true);
  },
);
