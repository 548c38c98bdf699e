import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { replayable } from './replayable.ts';

test('each reader gets the whole input, whenever it starts', async () => {
  const open = replayable(Readable.from(['a', 'b', 'c'].map((each) => Buffer.from(each))));
  expect(await Promise.all([text(open()), text(open())])).toEqual(['abc', 'abc']);
  expect(await text(open())).toBe('abc');
});

test('input beyond the limit fails, and does not look complete', async () => {
  await expect(text(replayable(Readable.from([Buffer.alloc(65 * 2 ** 20)]))())).rejects.toThrow('at most 64 MiB');
});
