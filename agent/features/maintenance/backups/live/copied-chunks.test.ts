import { expect, test } from 'vitest';
import { copiedChunks } from './copied-chunks.ts';

const film = { name: 'a \\"film\\"', type: 'file', content: ['first', 'second'] };
const trees = {
  folder: [{ name: 'top', type: 'dir', subtree: 'top' }],
  top: [{ name: 'day', type: 'dir', subtree: 'day' }],
  day: [{ name: 'link', type: 'symlink' }, film],
  single: [film],
};
const repository = {
  root: async (tree) => trees[tree][0],
  nodes: async (tree) => trees[tree].values(),
  lengthOf: async (blob) => blob.length,
};
const chunksOf = (tree, file) => copiedChunks(repository, [{ metadata: { tree } }], file);

test.each([
  ['folder', 'day/a "film"'],
  ['single', ''],
])('finds the chunks of a file in the copy of a %s source', async (tree, file) => {
  expect(await chunksOf(tree, file)).toEqual([
    { offset: 0, length: 5, sha256: 'first' },
    { offset: 5, length: 6, sha256: 'second' },
  ]);
});

test.each([
  ['folder', 'day/link'],
  ['folder', 'day'],
  ['folder', 'absent/film'],
  [undefined, 'in an archive'],
])('the copy %s has no chunks for %s', async (tree, file) => {
  expect(await chunksOf(tree, file)).toBeUndefined();
});
