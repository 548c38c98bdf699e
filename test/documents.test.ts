/**
 * The generated documents are the ones that the sources give: `node scripts/documents.ts` writes them.
 */
import { readFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { limitsOf } from '#scripts/documents/limits-table.ts';
import { generatedPages } from '#scripts/documents/pages.ts';
import { readTree } from '#scripts/tidy/source-tree.ts';

const root = resolve(import.meta.dirname, '..');
const tree = readTree(root);

test.each(Object.entries(await generatedPages(tree)))('%s is current', (path, text) => {
  expect(readFileSync(join(root, path), 'utf8'), 'run: node scripts/documents.ts').toBe(text);
});

test('every limit says what it bounds', () => {
  const limits = limitsOf(tree);
  expect(limits.length).toBeGreaterThan(30);
  expect(limits.filter(({ meaning }) => meaning === '').map(({ folder, name }) => `${folder}: ${name}`)).toEqual([]);
});

test('docs/internals/decisions/README.md lists every decision under its number and title', () => {
  const pages = [...tree]
    .filter(([path]) => /^docs\/internals\/decisions\/\d/.test(path))
    .map(([path, text]) => [basename(path), text])
    .sort(([a], [b]) => a.localeCompare(b));
  const rows = pages.map(
    ([name, text]) => `- [${name.slice(0, 4)}](${name}) · ${/^# \d{4} · (.+)/.exec(text)?.[1] ?? 'a title is missing'}`,
  );
  expect(
    (tree.get('docs/internals/decisions/README.md') ?? '').split('\n').filter((line) => line.startsWith('- ')),
  ).toEqual(rows);
  expect(new Set(rows.map((row) => row.slice(0, 8))).size).toBe(rows.length);
});
