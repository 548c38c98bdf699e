import { expect, test } from 'vitest';
import { violationsOf } from './verdict.ts';

const hosts = { a: { name: 'a' }, b: { name: 'b' } };

/** One letter for each commit names its node. A capital marks a commit that is lost. */
function judged(history, losses, changes = {}) {
  const commits = [...history].map((letter, index) => ({
    id: index + 1,
    host: hosts[letter.toLowerCase()],
    sentAt: index,
    acknowledgedAt: index,
  }));
  const rows = new Set([0, ...commits.filter(({ id }) => /[a-z]/.test(history[id - 1])).map(({ id }) => id)]);
  return violationsOf({ earlier: [], commits, rows, isIntact: true, losses, ...changes });
}

test('the verdict on a fault finds each violation', () => {
  const loss = { node: 'a', since: 1, maxMs: 2 };
  expect(judged('aAAb', [loss])).toEqual([]);
  expect(judged('aAbBa', [loss, { ...loss, node: 'b' }])).toEqual([]);
  expect(judged('aAbAb', [loss])).toEqual(['two writers']);
  expect(judged('aAab', [loss])).toEqual(['corrupt']);
  expect(judged('ab', [loss], { isIntact: false })).toEqual(['corrupt']);
  expect(judged('AAb', [loss])).toEqual(['loss understated']);
  expect(judged('b', [loss], { rows: new Set([1]) })).toEqual(['empty start']);
});
