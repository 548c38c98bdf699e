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

/** Reads from a node whose log has `count` lines, and gets ten more with each request. A page has at most 7,000. */
function readFromBusyNode(count, lines) {
  const log = Array.from({ length: count }, (_, at) => lineOf(String(at), at));
  const open = (_aid, _method, { lines: wanted, after, isFromStart }) => {
    const start = log.findIndex(({ cursor }) => cursor === after) + 1;
    const page = isFromStart ? log.slice(start, start + Math.min(wanted, 7_000)) : log.slice(-wanted);
    for (let added = 0; added < 10; added += 1) log.push(lineOf('later', log.length));
    return [page];
  };
  const query = { name: 'web', lines, follow: false };
  const read = readLogs({ open }, query, () => [{ aid: 'a', name: 'a' }], new AbortController().signal);
  return Array.fromAsync(read, ({ text }) => Number(text));
}

test.each([
  [150, 'all', 150],
  [1_000, 'all', 1_000],
  [25_000, 'all', 25_000],
  [25_000, 12_000, 12_000],
  [11_000, 12_000, 11_000],
  [25_000, 20, 20],
])('of %i lines, a request for %s yields the last %i, each once and in order', async (count, lines, expected) => {
  const read = await readFromBusyNode(count, lines);
  expect(read.join()).toBe(Array.from({ length: expected }, (_, index) => count - expected + index).join());
});
