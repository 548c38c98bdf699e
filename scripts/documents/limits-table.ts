/**
 * Builds the table of every named limit from the doc comments in the `limits.ts` files. It reads the sources as text,
 * so that a limit without a comment is noticed.
 */
import type { SourceTree } from '#scripts/tidy/source-tree.ts';
import { GENERATED } from './markdown.ts';

/** One named limit. */
export interface Limit {
  readonly folder: string;
  readonly name: string;
  readonly value: string;
  /** The limit's doc comment; empty if it has none. */
  readonly meaning: string;
}

/** All limits of a tree, in the order of folders and lines. */
export function limitsOf(tree: SourceTree): readonly Limit[] {
  const files = [...tree].filter(([path]) => /(^|\/)limits\.ts$/.test(path)).sort(([a], [b]) => (a < b ? -1 : 1));
  return files.flatMap(([path, text]) => limitsIn(path.replace(/\/limits\.ts$/, ''), text));
}

export function limitsPage(limits: readonly Limit[]): string {
  return `# Limits in the code\n\n${GENERATED}\n${table(limits)}\n`;
}

function table(limits: readonly Limit[]): string {
  const folders = [...new Set(limits.map((limit) => limit.folder))];
  const rows = (folder: string): readonly string[] =>
    limits
      .filter((limit) => limit.folder === folder)
      .map(({ name, value, meaning }) => `| \`${name}\` | ${cell(value)} | ${cell(meaning)} |`);
  return folders
    .map((folder) =>
      ['', `## ${folder}`, '', '| Limit | Value | Meaning |', '|---|---|---|', ...rows(folder)].join('\n'),
    )
    .join('\n');
}

function limitsIn(folder: string, text: string): readonly Limit[] {
  const limits: Limit[] = [];
  let comment = '';
  let object: string | undefined;
  const take = (): string => {
    const meaning = comment;
    comment = '';
    return meaning;
  };
  for (const line of withJoinedComments(text).split('\n')) {
    const said = /^\s*\/\*\*\s*(.*?)\s*\*\/\s*$/.exec(line)?.[1];
    const exported = /^export const (\w+)(?::[^=]+)? = (.*)$/.exec(line);
    const field = object === undefined ? undefined : /^ {2}(\w+): (.+?),?\s*(?:\/\/.*)?$/.exec(line);
    if (said !== undefined) comment = said;
    else if (exported !== null) {
      const [, name = '', value = ''] = exported;
      if (/^[{[]$/.test(value.trim())) {
        object = name;
        limits.push({ folder, name, value: 'the group below', meaning: comment === '' ? 'see each' : comment });
        comment = '';
      } else limits.push({ folder, name, value: value.replace(/ as const;?$|;$/, ''), meaning: take() });
    } else if (field !== undefined && field !== null && object !== undefined) {
      limits.push({ folder, name: `${object}.${field[1] ?? ''}`, value: field[2] ?? '', meaning: take() });
    } else {
      comment = '';
      if (/^[}\]]/.test(line)) object = undefined;
    }
  }
  return limits;
}

function withJoinedComments(text: string): string {
  return text.replace(/\/\*\*[\s\S]*?\*\//g, (comment) =>
    comment.replace(/\s*\n\s*\*(?!\/)\s*/g, ' ').replace(/\s+/g, ' '),
  );
}

function cell(text: string): string {
  return text.replaceAll('|', '\\|');
}
