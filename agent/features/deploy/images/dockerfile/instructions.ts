/** Reads a Dockerfile's instructions, with their options and here-documents. Pure. */
import { DockerfileParser, Keyword } from 'dockerfile-ast';
import { UNDECODABLE } from '#core/node/text-encoding.ts';
import { at, BuildRefusal } from './refusal.ts';
import { Expander, jsonWordsOf, wordsOf } from './words.ts';

export interface Heredoc {
  readonly name: string;
  /** Its lines as typed, each with its line ending. */
  readonly content: string;
  /** True for `<<-`, which removes the tabs at the start of each line. */
  readonly stripsTabs: boolean;
  /** False if its name is quoted. */
  readonly expands: boolean;
}

export interface Instruction {
  /** Such as "line 5 of the Dockerfile". */
  readonly place: string;
  readonly keyword: `${Keyword}`;
  /** The instruction with its continuation lines joined. */
  readonly text: string;
  /** The options after the keyword. One without a value has the value 'true'. */
  readonly options: readonly (readonly [name: string, value: string])[];
  /** What follows the options. */
  readonly rest: string;
  readonly heredocs: readonly Heredoc[];
}

export interface Dockerfile {
  readonly escape: string;
  readonly instructions: readonly Instruction[];
}

const OPTION = /\s*--((?:[^\s'"\\]|\\.?|'(?:[^'\\]|\\.?)*'?|"(?:[^"\\]|\\.?)*"?)*)/gsy;
const HEREDOC_MARK = /^\d*<<(-?)([^<]+)$/;
const TAKES_HEREDOCS = /^(?:ONBUILD\s+)?(?:RUN|COPY|ADD)\s/i;
/** They are `syntax`, `escape` and `check`. */
const DIRECTIVES_MAX = 3;
const KEYWORDS: ReadonlySet<string> = new Set(Object.values(Keyword));

export const isHeredocMark = (word: string): boolean => HEREDOC_MARK.test(word) && word !== '<<-';
export const bodyOf = ({ content, stripsTabs }: Heredoc): string =>
  stripsTabs ? content.replaceAll(/(?<=^|\n)\t+/g, '') : content;
/** Returns here-documents as they follow their instruction's line. */
export const trailerOf = (heredocs: readonly Heredoc[]): string =>
  heredocs.map(({ content, name }) => `\n${content}${name}`).join('');

const isBlankOrComment = (line: string): boolean => /^\s*(?:#|$)/.test(line);

/** Returns a line without its continuation mark, or undefined if it has none. A doubled escape character is none. */
function continuedPart(line: string, escape: string): string | undefined {
  const trimmed = line.trimEnd();
  return trimmed.endsWith(escape) && !trimmed.endsWith(escape + escape) ? trimmed.slice(0, -1) : undefined;
}

/** `origin` names the text in refusals. */
export function readDockerfile(text: string, origin = 'the Dockerfile'): Dockerfile {
  const rawLines = text.split('\n');
  const lines = rawLines.map((line) => line.replace(/\r$/, ''));
  const directives = lines.slice(0, DIRECTIVES_MAX).map((line) => (line.startsWith('#') ? line : ''));
  const escape = DockerfileParser.parse(directives.join('\n')).getEscapeCharacter();
  const instructions: Instruction[] = [];
  let next = 0;
  const takeHeredoc = (mark: string): Heredoc => {
    const [, dash, quotedName = ''] = HEREDOC_MARK.exec(mark) ?? [];
    const name = new Expander('\\').word(quotedName, new Map());
    const stripsTabs = dash === '-';
    const start = next;
    while ((stripsTabs ? lines[next]?.replace(/^\t+/, '') : lines[next]) !== name) {
      if (next >= lines.length) throw new BuildRefusal(`no line ${name} ends the here-document`);
      next += 1;
    }
    const content = rawLines.slice(start, next).map((line) => `${line}\n`);
    next += 1;
    return { name, content: content.join(''), stripsTabs, expands: !/['"]/.test(quotedName) };
  };
  while (next < lines.length) {
    const section = sectionAt(lines, next, escape);
    const offset = next;
    next += section.length;
    for (const [first, last] of extentsOf(section, escape)) {
      const place = `line ${offset + first + 1} of ${origin}`;
      const joined = joinLines(section.slice(first, last + 1), escape);
      instructions.push(at({ place }, () => instructionOf(place, joined, takeHeredoc)));
    }
  }
  return { escape, instructions };
}

/** Returns the lines from `start` to the end of the first instruction that a here-document may follow. */
function sectionAt(lines: readonly string[], start: number, escape: string): readonly string[] {
  let mayHaveHeredoc = false;
  for (let index = start; index < lines.length; index += 1) {
    const line = lines[index] ?? '';
    if (isBlankOrComment(line)) continue;
    mayHaveHeredoc ||= line.includes('<');
    if (mayHaveHeredoc && continuedPart(line, escape) === undefined) return lines.slice(start, index + 1);
  }
  return lines.slice(start);
}

/**
 * Returns the first and last line of each instruction. dockerfile-ast gets the lines without the characters that it
 * reads differently from Docker: it finds here-documents between quotes, ends a line at a lone carriage return, and
 * continues one at a doubled escape character.
 */
function extentsOf(lines: readonly string[], escape: string): readonly (readonly [first: number, last: number])[] {
  const masked = lines.map((line) => {
    if (isBlankOrComment(line)) return '';
    const continued = continuedPart(line, escape);
    const plain = (continued ?? line).replaceAll(/[<\r\\`]/g, '_');
    return continued === undefined ? plain : `${plain.trim() || '_'} ${escape}`;
  });
  const parsed = DockerfileParser.parse([`# escape=${escape}`, ...masked].join('\n'));
  return parsed.getInstructions().map((instruction) => {
    const { start, end } = instruction.getRange();
    return [start.line - 1, end.line - 1];
  });
}

function joinLines(lines: readonly string[], escape: string): string {
  const parts = lines.filter((line) => !isBlankOrComment(line)).map((line) => continuedPart(line, escape) ?? line);
  return parts.join('').trim();
}

function instructionOf(place: string, text: string, takeHeredoc: (mark: string) => Heredoc): Instruction {
  const [typed = ''] = /^\S*/.exec(text) ?? [];
  const keyword = typed.toUpperCase();
  if (!KEYWORDS.has(keyword)) throw new BuildRefusal(`${typed.slice(0, 40)} is not an instruction`);
  const found = Array.from(text.slice(typed.length).matchAll(OPTION));
  const end = found.findIndex(([, word]) => word === '');
  const taken = end < 0 ? found : found.slice(0, end + 1);
  const rest = text.slice(taken.reduce((length, [all]) => length + all.length, typed.length)).trim();
  if (rest === '') throw new BuildRefusal(`${keyword} needs an argument`);
  const takesHeredocs = TAKES_HEREDOCS.test(text) && jsonWordsOf(rest) === undefined;
  const heredocs = takesHeredocs ? wordsOf(rest, '\\').filter(isHeredocMark).map(takeHeredoc) : [];
  const isDescriptive = keyword === 'LABEL' || keyword === 'MAINTAINER';
  if (!isDescriptive && (text + trailerOf(heredocs)).includes(UNDECODABLE))
    throw new BuildRefusal('it has bytes that are not UTF-8; save the file as UTF-8');
  const options = taken.flatMap(([, word = '']) => (word === '' ? [] : [pairOf(unquoted(word), 'true')]));
  return { place, keyword: keyword as `${Keyword}`, text, options, rest, heredocs };
}

function unquoted(option: string): string {
  const unescaped = (text: string): string => text.replaceAll(/\\(.?)/gs, '$1');
  return option.replaceAll(/\\.?|(["'])((?:\\.?|(?!\1)[^\\])*)\1?/gs, (all, _quote, inner?: string) =>
    unescaped(inner ?? all),
  );
}

/** Splits `NAME=VALUE`. Without an equals sign, the value is `fallback`. */
export function pairOf<Fallback>(word: string, fallback: Fallback): readonly [name: string, value: string | Fallback] {
  const equals = word.indexOf('=');
  return equals < 0 ? [word, fallback] : [word.slice(0, equals), word.slice(equals + 1)];
}

/** Returns the values of an instruction's options by name, and refuses any option that is not `known`. */
export function optionsOf({ keyword, options }: Instruction, known: readonly string[]): Map<string, string[]> {
  const values = new Map<string, string[]>(known.map((name) => [name, []]));
  for (const [name, value] of options) {
    const list = values.get(name);
    if (list === undefined) throw new BuildRefusal(`${keyword} has no option --${name}`);
    list.push(value);
  }
  return values;
}
