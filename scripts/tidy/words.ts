/** Checks for banned constructs that the linter has no rule for. Comments and strings are ignored. */
import { codeOnly, lineAt } from '#scripts/tidy/code-text.ts';
import { type Finding, type SourceTree, isTest, look, typescriptOf } from '#scripts/tidy/source-tree.ts';

/** A banned construct, with the pattern that finds it and the advice on what to use instead. */
export interface BannedWord {
  readonly name: string;
  readonly pattern: RegExp;
  readonly instead: string;
}

/**
 * The folders of `core` and `mesh` that may do I/O; the rest must be pure. scripts/quality/checks.test.ts checks that
 * the linter and the compiler use the same list.
 */
const ADAPTERS = ['core/node/', 'mesh/driver/', 'mesh/transport/'];

export function isPure(path: string): boolean {
  return /^(core|mesh)\//.test(path) && !ADAPTERS.some((folder) => path.startsWith(folder));
}

/** The constructs that are banned in the pure folders. */
export const impureWords: readonly BannedWord[] = [
  { name: 'Promise', pattern: /\bPromise\b/g, instead: 'return an effect; the driver waits for it' },
  { name: 'new Date', pattern: /\bnew\s+Date\b/g, instead: 'time is the argument `now`' },
  {
    name: 'top-level let',
    pattern: /^(?:export\s+)?(?:let|var)\b/gm,
    instead: 'state belongs to a machine, not to a module',
  },
];

/** The constructs that are banned in all TypeScript files. */
export const bannedWords: readonly BannedWord[] = [
  {
    name: 'barrel',
    pattern: /\bexport\s+(?:type\s+)?(?:\*|\{[^}]*\})\s*(?:as\s+\w+\s+)?from\b/g,
    instead: 'import the file that defines the thing',
  },
];

/** Reports each impure construct in the pure folders. */
export function checkPurity(tree: SourceTree): Finding {
  const pure = new Map([...typescriptOf(tree)].filter(([path]) => isPure(path) && !isTest(path)));
  return look(pure, (path, text) => occurrences(path, text, impureWords));
}

export function checkConstructs(tree: SourceTree): Finding {
  return look(typescriptOf(tree), (path, text) => occurrences(path, text, bannedWords));
}

function occurrences(path: string, text: string, words: readonly BannedWord[]): readonly string[] {
  const code = codeOnly(text);
  return words.flatMap((word) =>
    [...code.matchAll(word.pattern)].map(
      (match) => `${path}:${lineAt(text, match.index)}: ${word.name}; ${word.instead}`,
    ),
  );
}
