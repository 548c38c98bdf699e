/**
 * The house rules, checked on the repository as it is. That each check can fail is shown in scripts/tidy/*.test.ts.
 */
import { existsSync, globSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { features } from '#agent/features.ts';
import { allErrors } from '#agent/runtime/declarations.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { checkCommandTypes } from '#scripts/tidy/command-types.ts';
import { checkCycles } from '#scripts/tidy/cycles.ts';
import { checkFileNames, checkLimits, checkLinks, checkRules } from '#scripts/tidy/documents.ts';
import { checkFloors } from '#scripts/tidy/floors.ts';
import { checkFolderCycles } from '#scripts/tidy/folder-cycles.ts';
import { checkMigrationFiles, checkReleaseNumbers } from '#scripts/tidy/releases.ts';
import { type Finding, readTree } from '#scripts/tidy/source-tree.ts';
import { checkLockfile, checkTraces } from '#scripts/tidy/traces.ts';
import { checkConstructs, checkPurity } from '#scripts/tidy/words.ts';

const root = resolve(import.meta.dirname, '..');
const tree = readTree(root);

function expectTidy(finding: Finding, lookedMin: number): void {
  expect(finding.looked).toBeGreaterThanOrEqual(lookedMin);
  expect(finding.problems.join('\n')).toBe('');
}

describe('the repository keeps its own rules', () => {
  test('imports only go down the floors', () => {
    expectTidy(checkFloors(tree), 60);
  });
  test('there is no import cycle, type-only imports included', () => {
    expectTidy(checkCycles(tree), 60);
  });
  test('pure code has no date, no promise and no module state', () => {
    expectTidy(checkPurity(tree), 40);
  });
  test('no file re-exports another', () => {
    expectTidy(checkConstructs(tree), 100);
  });
  test('there is no cycle between folders', () => {
    expectTidy(checkFolderCycles(tree), 60);
  });
  test("only commands import the command line's types", () => {
    expectTidy(checkCommandTypes(tree), 500);
  });
  test('every named error code is declared, and has one name', async () => {
    const declared = Object.keys(await allErrors(features));
    const named = Object.values(ERROR_CODE);
    expect(named.filter((code) => !declared.includes(code))).toEqual([]);
    expect(new Set(named).size).toBe(named.length);
  });
  test('the source files that documents name exist', () => {
    const scripts = globSync('{agent,images,test}/**/*.{tsx,pl,sh}', { cwd: root });
    expectTidy(checkFileNames(tree, [...tree.keys(), ...scripts]), 50);
  });
  test('only a file of migrations names a release, and a feature has at most one', () => {
    expectTidy(checkReleaseNumbers(tree), 500);
    expectTidy(checkMigrationFiles(tree), 10);
  });
  test('links in documents lead somewhere', () => {
    expectTidy(
      checkLinks(tree, (path) => existsSync(join(root, path))),
      5,
    );
  });
  test('every numbered rule of a protocol is named by a test', () => {
    expectTidy(checkRules(tree), 3);
  });
  test('every named limit is in docs/reference/limits.md', () => {
    expectTidy(checkLimits(tree), 3);
  });
  test('no registry host and no machine path is in the repository', () => {
    expectTidy(checkTraces(tree), 100);
  });
  test('the lockfile names no host and pins every package', () => {
    expectTidy(checkLockfile(tree), 100);
  });
});
