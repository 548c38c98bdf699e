import { PassThrough, Readable } from 'node:stream';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { STREAM_LIMITS } from '#mesh/streams/limits.ts';
import { coalesce } from './coalesce.ts';

test('keeps every byte in order, in no more messages than it got chunks', async () => {
  const isKept = async (sizes: number[]) => {
    const chunks = sizes.map((size, index) => Buffer.alloc(size, index));
    const joined = await Array.fromAsync(coalesce(Readable.from(chunks)));
    expect(Buffer.concat(joined).equals(Buffer.concat(chunks))).toBe(true);
    expect(joined.length).toBeLessThanOrEqual(chunks.length);
  };
  await fc.assert(fc.asyncProperty(fc.array(fc.integer({ min: 1, max: STREAM_LIMITS.chunkBytes })), isKept), {
    seed: 1,
    numRuns: 20,
  });
});

test('passes on what it has when the source pauses, and then its failure', async () => {
  const source = new PassThrough({ objectMode: true });
  const joined = coalesce(source);
  source.write(Buffer.from('a'));
  source.write(Buffer.from('b'));
  expect(String((await joined.next()).value)).toBe('ab');
  source.destroy(new Error('lost'));
  await expect(joined.next()).rejects.toThrow('lost');
});
