/** Replaces the passwords that are written in Compose files with variables. Pure. */
import { isAlias, isMap, isScalar, isSeq, type Scalar } from 'yaml';
import { scalarText } from '#core/node/user-files/yaml-source.ts';
import type { Span } from '../secrets/command-passwords.ts';
import {
  findInArguments,
  findPasswords,
  isPasswordName,
  merged,
  optionOf,
  replaceSpans,
} from '../secrets/passwords.ts';
import { textOf } from './field.ts';
import { withoutVariables } from './interpolation.ts';
import { parseLeniently, scalar } from './yaml-fields.ts';

/** The keys under which a password may be written. */
const SEARCHED = /^(?:environment|command|entrypoint|healthcheck|content|args|labels|options|x-.*)$/;
const SKIPPED = /^(?:image|volumes|secrets|x-catalog)$/;

/** Begins the name of a variable that holds a whole value with a password in it, such as a command. */
export const WHOLE_VALUE_PREFIX = 'PRIVATE_';

/** One use of a scalar. An alias uses it once more, maybe under another name. */
interface Use {
  readonly node: Scalar;
  readonly text: string;
  /** The variable, option or key that has the value. */
  readonly name: string;
  /** The offset of the value in `text`, which is after `NAME=` in a list. */
  readonly offset: number;
  /** The passwords in `text` that only the earlier words of its command reveal. */
  readonly inCommand?: readonly Span[] | undefined;
}

/** Returns a reference to a new variable with this text. `name` is the name of the use. */
type Refer = (name: string, typed: string, kind: 'password' | 'value') => string;

interface Parsed {
  readonly text: string;
  readonly scalars: ReadonlySet<Scalar>;
  readonly uses: readonly Use[];
}

export interface Extracted {
  /** The new text of each file that had a password. */
  readonly files: ReadonlyMap<string, string>;
  readonly variables: ReadonlyMap<string, string>;
}

/** `files` has the text of valid Compose files, by path. A new variable gets no name for which `isTaken` is true. */
export function extractPasswords(files: ReadonlyMap<string, string>, isTaken: (name: string) => boolean): Extracted {
  const parsed = [...files].map(([path, text]) => [path, parse(text)] as const);
  const found = parsed.flatMap(([, { uses }]) =>
    uses.flatMap((use) => spansOf(use, []).map((span) => use.text.slice(...span))),
  );
  const known = [...new Set(found)];
  const variables = new Map<string, string>();
  const refer: Refer = (name, typed, kind) => {
    const value = typed.replaceAll('$$', '$');
    const word = name.toUpperCase().replace(/\W/g, '_').replace(/^\d/, '_$&');
    const ofPassword = isPasswordName(word) ? word : `${word}_PASSWORD`;
    const base = kind === 'value' ? WHOLE_VALUE_PREFIX + word : ofPassword;
    let variable = base;
    for (let count = 2; isTaken(variable) || (variables.get(variable) ?? value) !== value; count++)
      variable = `${base}_${String(count)}`;
    variables.set(variable, value);
    return `\${${variable}}`;
  };
  const rewritten = parsed.flatMap(([path, file]) => {
    const text = rewrite(file, known, refer);
    return text === file.text ? [] : [[path, text] as const];
  });
  return { files: new Map(rewritten), variables };
}

const wordOf = (node: unknown): string =>
  isScalar(node) ? textOf({ ...scalar(node), at: { line: 1, column: 1 } }) : '';

function parse(typed: string): Parsed {
  const { text, document, aliases } = parseLeniently(typed);
  const scalars = new Set<Scalar>();
  const uses: Use[] = [];
  const visit = (
    given: unknown,
    keys: readonly string[],
    item?: Pick<Use, 'inCommand'> & { readonly option: string },
  ): void => {
    const node = isAlias(given) ? aliases.get(given) : given;
    if (isMap(node))
      for (const { key, value } of node.items) {
        if (isScalar(key)) scalars.add(key);
        visit(value, [...keys, isScalar(key) ? scalarText(key) : '']);
      }
    if (isSeq(node)) {
      const words = node.items.map((each) => wordOf(isAlias(each) ? aliases.get(each) : each));
      const inCommand = findInArguments(words.map(withoutVariables));
      for (const [index, each] of node.items.entries())
        visit(each, keys, { option: optionOf(words[index - 1]), inCommand: inCommand[index] });
    }
    if (!isScalar(node)) return;
    scalars.add(node);
    // The names of services and resources are no keys of Compose.
    const path = keys[0]?.startsWith('x-') === true ? keys : keys.slice(2);
    if (!path.some((key) => SEARCHED.test(key)) || path.some((key) => SKIPPED.test(key))) return;
    const value = wordOf(node);
    const [prefix = '', variable] = (item && /^([\w.-]+)=/.exec(value)) ?? [];
    const name =
      variable?.replace(/^-+/, '') ?? (item !== undefined && item.option.length > 1 ? item.option : keys.at(-1));
    uses.push({ node, text: value, name: name ?? '', offset: prefix.length, inCommand: item?.inCommand });
  };
  visit(document.contents, []);
  return { text, scalars, uses };
}

function rewrite({ text, scalars, uses }: Parsed, known: readonly string[], refer: Refer): string {
  const replace = (use: Omit<Use, 'node'>): string =>
    replaceSpans(use.text, spansOf(use, known), (typed) => refer(use.name, typed, 'password'));
  // A value with one password may have another that is not recognised, and the plan calls all of it private.
  const replaceWhole = (use: Use): string => {
    const value = use.text.slice(use.offset);
    const [first] = findPasswords(use.name, value, known);
    const hasOtherText = first !== undefined && first[1] - first[0] < value.length;
    const hasVariables = withoutVariables(value) !== value;
    if (!hasOtherText || hasVariables) return replace(use);
    return use.text.slice(0, use.offset) + refer(use.name, value, 'value');
  };
  const replaced = new Map<Scalar, string>();
  // A scalar is replaced once, so a use that names it as a password goes first.
  const rankOf = ({ name }: Use): number => (isPasswordName(name) ? 0 : 1);
  for (const use of uses.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    const value = replaced.has(use.node) ? use.text : replaceWhole(use);
    if (value !== use.text) replaced.set(use.node, value);
  }
  const withComments = (syntax: string): string =>
    syntax.replace(/#.*/g, (comment) => replace({ text: comment, name: 'comment', offset: 0 }));
  let result = '';
  let position = 0;
  for (const node of [...scalars].sort((a, b) => (a.range?.[0] ?? 0) - (b.range?.[0] ?? 0))) {
    const [start = position, end = position] = node.range ?? [];
    const typed = text.slice(start, end);
    const value = replaced.get(node);
    result += withComments(text.slice(position, start));
    // A block scalar includes the line breaks after it.
    result += value === undefined ? typed : JSON.stringify(value) + typed.slice(typed.trimEnd().length);
    position = end;
  }
  return result + withComments(text.slice(position));
}

/** Returns the passwords in the literal parts of a value, and in the defaults of its variables. */
function spansOf({ text, name, offset, inCommand = [] }: Omit<Use, 'node'>, known: readonly string[]): readonly Span[] {
  const value = text.slice(offset);
  const defaults = [...value.matchAll(/\$\$|\$\{(\w+):?-((?:\$\$|[^${}])+)\}/dg)].flatMap((match) => {
    const [, variable = '', typed = ''] = match;
    const [start = 0] = match.indices?.[2] ?? [];
    return shifted(findPasswords(isPasswordName(variable) ? variable : name, typed, known), start);
  });
  const literal = findPasswords(name, withoutVariables(value), known);
  return merged(text, [...inCommand, ...shifted([...literal, ...defaults], offset)]);
}

const shifted = (spans: readonly Span[], by: number): readonly Span[] =>
  spans.map(([start, end]) => [start + by, end + by]);
