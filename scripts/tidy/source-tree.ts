/**
 * Reads the repository as a map from path to text. The tidy checks are functions of this map, so a test can give each a
 * small broken tree and see it fail.
 */
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

/** The text of each file, by its path relative to the repository, with forward slashes. */
export type SourceTree = ReadonlyMap<string, string>;

/**
 * The result of a check. `looked` counts the items that it examined, since a check that examined nothing proves
 * nothing.
 */
export interface Finding {
  readonly looked: number;
  /** One line per problem: where it is, what is wrong, and what to do instead. */
  readonly problems: readonly string[];
}

const skippedFolders: ReadonlySet<string> = new Set(['node_modules', 'dist', 'build', 'coverage', '.git', '.cache']);
const textEndings =
  /(\.(tsx?|mts|mjs|js|json|md|yaml|yml|txt|sh|service|mk)|(^|\/)(\.npmrc|\.gitignore|Dockerfile[^/]*|run|LICENSE))$/;

/** The paths of all files below `root`, without installed and built ones. */
export function listFiles(root: string, folder = ''): string[] {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = folder === '' ? entry.name : `${folder}/${entry.name}`;
    if (skippedFolders.has(entry.name)) return [];
    if (entry.isDirectory()) return listFiles(root, path);
    return entry.isFile() ? [path] : [];
  });
}

/** Read every text file below `root`. */
export function readTree(root: string): SourceTree {
  const paths = listFiles(root).filter((path) => textEndings.test(path));
  return new Map(paths.map((path) => [path, readFileSync(join(root, path), 'utf8')]));
}

/** The TypeScript sources of a tree, tests included. */
export function typescriptOf(tree: SourceTree): SourceTree {
  return new Map([...tree].filter(([path]) => path.endsWith('.ts') && !path.endsWith('.d.ts')));
}

/** Whether a file is a test, or lies under `test/`. */
export function isTest(path: string): boolean {
  return path.endsWith('.test.ts') || path.startsWith('test/');
}

/** Calls `question` on each file, and collects the problems that it returns. */
export function look(files: SourceTree, question: (path: string, text: string) => readonly string[]): Finding {
  return { looked: files.size, problems: [...files].flatMap(([path, text]) => question(path, text)) };
}
