import { expect, test } from 'vitest';
import { checkMigrationFiles, checkReleaseNumbers } from './releases.ts';

const CHANGELOG = '## Unreleased\n\n## 0.5.0 (2027-01-03)\n\n## 0.4.0 (2027-01-01)\n';
const problemsIn = (path, text) =>
  checkReleaseNumbers(
    new Map([
      ['CHANGELOG.md', CHANGELOG],
      [path, text],
    ]),
  ).problems;

test.each([
  ['agent/a.ts', '// Release 0.4 has no such field.'],
  ['agent/a.ts', '/** Absent up to\n * 0.5. */'],
  ['mesh/a.ts', "const isOld = version === '0.4.0';"],
  ['agent/a.sh', '# Cards of 0.4 lack it.'],
])('a release number in %s is reported: %s', (path, text) => {
  expect(problemsIn(path, text)).toEqual([expect.stringContaining('names release 0.')]);
});

test.each([
  ['agent/migrations.ts', '// Release 0.4 has no such field.'],
  ['agent/a.test.ts', '// Release 0.4'],
  ['agent/a.ts', 'const half = 0.5; // takes 0.4 s, on 10.0.0.5 or 0.4.0.0'],
  ['agent/a.sh', 'sleep 0.5'],
  ['agent/a.ts', '// Needs Ollama 0.9.'],
])('%s may contain: %s', (path, text) => {
  expect(problemsIn(path, text)).toEqual([]);
});

test("a feature's second file of migrations is reported", () => {
  const paths = ['work/forge', 'work/tasks', 'work/tasks/public'].map((each) => `agent/features/${each}/migrations.ts`);
  const { problems } = checkMigrationFiles(new Map(paths.map((path) => [path, ''])));
  expect(problems).toEqual([expect.stringMatching(/^agent\/features\/work\/tasks\/public\/migrations.ts: /)]);
});
