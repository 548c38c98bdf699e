import { expect, test } from 'vitest';
import { inBatches, readLogs } from './logs.ts';

const lineOf = (text, at = 0) => ({ at, text, cursor: `c${at}` });

test('batches keep the order, and a long line is alone in its batch', () => {
  const lines = Array.from({ length: 200 }, (_, index) => lineOf(index === 70 ? 'x'.repeat(70_000) : 'short', index));
  const batches = inBatches(lines);
  expect(batches.flat()).toEqual(lines);
  expect(batches).toContainEqual([lines[70]]);
  expect(batches.length).toBeLessThan(10);
});

test('lines are merged from a node that sends batches and from one that sends each by itself', async () => {
  const messages = { a: [[lineOf('one', 1), lineOf('three', 3)]], b: [lineOf('two', 2)] };
  const streams = { open: (aid) => messages[aid] };
  const sources = () => ['a', 'b'].map((aid) => ({ aid, name: aid }));
  const query = { name: 'web', lines: 10, follow: false };
  const lines = await Array.fromAsync(readLogs(streams, query, sources, new AbortController().signal));
  expect(lines.map(({ node, text }) => `${node} ${text}`)).toEqual(['a one', 'b two', 'a three']);
});
