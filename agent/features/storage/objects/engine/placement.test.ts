import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { rank } from './placement.ts';

const chunks = Array.from({ length: 10_000 }, (_, index) => hash('md5', String(index)));
const nodes = [1, 1, 2, 4].map((weight, index) => ({ id: `node${index}`, weight, isLastResort: false }));

test('nodes get shares in proportion to their weights', () => {
  for (const node of nodes)
    expect(chunks.filter((chunk) => rank(chunk, nodes)[0] === node).length / chunks.length).toBeCloseTo(
      node.weight / 8,
      1.5,
    );
});

test('a new node changes nothing among the others, and comes last if it is a last resort', () => {
  const laptop = { id: 'laptop', weight: 100, isLastResort: true };
  for (const chunk of chunks.slice(0, 200))
    expect(rank(chunk, [laptop, ...nodes])).toEqual([...rank(chunk, nodes), laptop]);
});
