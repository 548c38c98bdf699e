/** Changes are declared once, and only the shared drivers read `--dry-run` (docs/internals/changes.md). */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { features } from '#agent/features.ts';
import { contractOf } from '#agent/runtime/declarations.ts';
import { isTest, readTree, typescriptOf } from '#scripts/tidy/source-tree.ts';
import { featuresFor } from '#agent/platform/feature-names.ts';

const tree = typescriptOf(readTree(resolve(import.meta.dirname, '..')));
const sources = [...tree].filter(([path]) => path.startsWith('agent/') && !isTest(path));
const countIn = (text, pattern) => text.match(pattern)?.length ?? 0;

test('only the listed files read the option --dry-run, and no more often than listed', () => {
  const listed = readFileSync(resolve(import.meta.dirname, 'dry-run-readers.txt'), 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'));
  const found = sources.flatMap(([path, text]) => {
    const count = countIn(text, /\.(?:flag|value)\(\s*'dryRun'/g);
    return count === 0 ? [] : [`${path} ${count}`];
  });
  const advice = 'Declare a change instead of a new read. After removing a read, lower its count or delete its line.';
  expect(found.toSorted(), advice).toEqual(listed.toSorted());
});

test('only the listed commands run without a declared change', () => {
  const listed = readFileSync(resolve(import.meta.dirname, 'local-changes.txt'), 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => line.replace(/:.*/, ''));
  const found = sources.flatMap(([path, text]) => {
    const count = countIn(text, /(?<!function )\brunLocalChange\(/g);
    return count === 0 ? [] : [`${path.replace('agent/features/', '')} ${count}`];
  });
  const advice = "Declare a change, unless the command works on the caller's own files or terminal.";
  expect(found.toSorted(), advice).toEqual(listed.toSorted());
});

test('no button has a run of its own', () => {
  const casting = sources.filter(([, text]) => /\bChangeRun\b/.test(text)).map(([path]) => path);
  expect(casting.toSorted()).toEqual([
    'agent/features/cluster/changes/public/action.ts',
    'agent/platform/contract/panel.ts',
  ]);
});

test('each change is listed by its feature, under a name of that feature', async () => {
  const names = [];
  for (const feature of features) {
    const changes = (await feature.changes?.())?.changes ?? [];
    const { api = {} } = await contractOf(feature);
    const declarations = sources
      .filter(([path]) => path.startsWith('agent/features/') && path.split('/')[3] === feature.name)
      .reduce((sum, [, text]) => sum + countIn(text, /\b(?:defineChange|methodChange)[(<]/g), 0);
    expect(changes.length, `the changes of ${feature.name}`).toBeGreaterThanOrEqual(declarations);
    expect(
      changes.map(({ name }) => name).filter((name) => featuresFor(features, name)[0] !== feature && !(name in api)),
    ).toEqual([]);
    names.push(...changes.map(({ name }) => name));
  }
  expect(names).toEqual([...new Set(names)]);
});
