/** Finds the tests that a change of some files can affect. */
import { basename } from 'node:path';
import { type Checkout, TREE_READER } from './checkout.ts';

/**
 * The file through which every agent loads every feature. Imports through it are not followed, because they do not show
 * which feature a test uses.
 */
const FEATURE_LIST = 'agent/features.ts';
const FEATURE_FOLDER = /^agent\/features\/[^/]+\/([^/]+)\//;
/** The distance of a test that reaches a changed file only through a running agent, or by reading the whole tree. */
const INDIRECT = 3;

/** The files that import or name one of `paths`. Files that are no code, such as scripts and pages, are found by their name. */
export function directUsersOf(checkout: Checkout, paths: readonly string[]): string[] {
  const targets = new Set(paths);
  const names = paths.filter((path) => checkout.codeOf(path) === '').map((path) => basename(path));
  return checkout.paths.filter(
    (path) =>
      checkout.usedBy(path).some((used) => targets.has(used)) ||
      names.some((name) => checkout.codeOf(path).includes(name)),
  );
}

/** Each affected test file with its distance: the number of imports between it and the nearest changed file. */
export function affectedTests(checkout: Checkout, changed: readonly string[]): ReadonlyMap<string, number> {
  const distances = new Map<string, number>();
  let layer = changed;
  for (let distance = 0; layer.length > 0; distance++) {
    for (const path of layer) distances.set(path, distance);
    layer = directUsersOf(checkout, layer).filter((path) => !distances.has(path) && path !== FEATURE_LIST);
  }
  const features = [...distances.keys()].flatMap((path) => {
    const [folder, name] = FEATURE_FOLDER.exec(path) ?? [];
    return folder === undefined || name === undefined ? [] : [{ folder, name }];
  });
  const folders = [...new Set(features.map(({ folder }) => folder))];
  const methodPrefixes = [...new Set(features.map(({ name }) => `'${name}.`))];
  const isIndirectlyAffected = (test: string): boolean =>
    folders.some((folder) => test.startsWith(folder)) ||
    methodPrefixes.some((prefix) => checkout.codeOf(test).includes(prefix)) ||
    checkout.usedBy(test).includes(TREE_READER);
  const tests = checkout.paths.filter((path) => path.endsWith('.test.ts'));
  return new Map(
    tests.flatMap((test) => {
      const distance = distances.get(test) ?? (isIndirectlyAffected(test) ? INDIRECT : undefined);
      return distance === undefined ? [] : [[test, distance] as const];
    }),
  );
}
