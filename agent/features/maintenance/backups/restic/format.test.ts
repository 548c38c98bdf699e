import { expect, test } from 'vitest';
import { nodesOf, packsOf } from './format.ts';

test.each([1, 2, 3])('a large tree or index parses in slices as it does whole (seed %d)', (seed) => {
  let state = seed;
  const below = (limit) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % limit;
  };
  const some = (limit, make) => Array.from({ length: below(limit) }, make);
  const name = () => some(9, () => ['},{"name":', ']},{', '\\', '"', 'é', ']'][below(6)]).join('');
  const items = Array.from({ length: 4_000 }, () => ({ name: name(), inner: some(5, () => ({ name: name() })) }));
  const parsed = (parse, document) => JSON.stringify([...parse(Buffer.from(`${JSON.stringify(document)}\n`))]);
  expect(parsed(nodesOf, { nodes: items })).toBe(JSON.stringify(items));
  expect(parsed(packsOf, { supersedes: ['a'], packs: items })).toBe(JSON.stringify(items));
});
