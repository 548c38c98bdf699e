/** Constructs that the linter has no rule for. Comments and strings are ignored. */
import { codeOnly, lineAt } from '#scripts/tidy/code-text.ts';
import { type Finding, type SourceTree, isTest, look, typescriptOf } from '#scripts/tidy/source-tree.ts';

/** A construct that is not used here. */
export interface BannedWord {
  readonly name: string;
  readonly pattern: RegExp;
  readonly instead: string;
}

/** All of `core` and `mesh` is pure except these adapters. scripts/quality/checks.test.ts holds the linter and the compiler to this list. */
const ADAPTERS = ['core/node/', 'mesh/driver/', 'mesh/transport/'];

export function isPure(path: string): boolean {
  return /^(core|mesh)\//.test(path) && !ADAPTERS.some((folder) => path.startsWith(folder));
}

/** What deciding code must not contain. */
export const impureWords: readonly BannedWord[] = [
  { name: 'Promise', pattern: /\bPromise\b/g, instead: 'return an effect; the driver waits for it' },
  { name: 'new Date', pattern: /\bnew\s+Date\b/g, instead: 'time is the argument `now`' },
  {
    name: 'top-level let',
    pattern: /^(?:export\s+)?(?:let|var)\b/gm,
    instead: 'state belongs to a machine, not to a module',
  },
];

/** What no code of ours contains. */
export const bannedWords: readonly BannedWord[] = [
  {
    name: 'barrel',
    pattern: /\bexport\s+(?:type\s+)?(?:\*|\{[^}]*\})\s*(?:as\s+\w+\s+)?from\b/g,
    instead: 'import the file that defines the thing',
  },
];

/** Every impure word in deciding code. */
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
