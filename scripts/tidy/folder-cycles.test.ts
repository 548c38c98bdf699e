import { expect, test } from 'vitest';
import { checkFolderCycles } from './folder-cycles.ts';

const problemsOf = (...imports) =>
  checkFolderCycles(
    new Map(
      imports.flatMap(([from, to]) => [
        [from, `import { x } from '#${to}';`],
        [to, ''],
      ]),
    ),
  ).problems;

test('finds a cycle between sibling folders that no file is part of', () => {
  expect(problemsOf(['mesh/a/1.ts', 'mesh/b/2.ts'], ['mesh/b/deep/3.ts', 'mesh/a/4.ts'])).toEqual([
    'folder cycle: mesh/a/1.ts → mesh/b/2.ts; mesh/b/deep/3.ts → mesh/a/4.ts',
  ]);
});

test('finds a cycle between a folder and its subfolder', () => {
  expect(problemsOf(['mesh/a/1.ts', 'mesh/a/b/2.ts'], ['mesh/a/b/3.ts', 'mesh/a/4.ts'])).toHaveLength(1);
});

test('accepts imports in one direction', () => {
  expect(problemsOf(['mesh/a/1.ts', 'mesh/a/b/2.ts'], ['mesh/a/b/3.ts', 'mesh/c/4.ts'])).toEqual([]);
});
