/** The agent words its messages for a terminal. The page shows them without flags, environment variables, methods and identifiers. Pure. */
import { withLocalTimes } from '#core/node/command-line/timestamp.ts';
import { withoutIdentifiers } from './identifiers.ts';
import { withPlaces } from './places.ts';

const ANY_FLAG = /(?<![\w-])--[a-z]|\bROBONET_[A-Z]/;
/**
 * Matches the ways in which a message names one of roboNet's own flags. A message may also quote an app's command or
 * log, whose flags must stay.
 */
const OWN_FLAG =
  /`(?:sudo )?(?:robonet|provision) [^`]*--|(?:\b(?:add|with|without|use|or|out|which|lower|longer|another|check) |\()--[a-z]/i;
/** Matches mentions of the flags for which the page's forms have fields. */
const WITH_FIELD = / with --(?:name|key-file|credentials)(?: [A-Z]+)?(?=[.,;]|$)/g;
const SENTENCE_END = /(?<=\.) (?=[A-Z`-])/;
const CLAUSE_START = /(?=; |, (?:or|then|which) | or --| unless you )/;

export const namesFlag = (text: string): boolean => ANY_FLAG.test(text);

/**
 * Cuts each sentence before its first clause that matches `pattern`; `keepsFirst` exempts the text's first clause. A
 * command is never shortened, because it would then do something else.
 */
function withoutClauses(text: string, pattern: RegExp, keepsFirst: boolean): string {
  const matches = (part: string): boolean => pattern.test(part.replace(/"[^"]*"/g, ''));
  if (!matches(text)) return text;
  const plain = text.replace(WITH_FIELD, '').replace(/ \([^()]*\)/g, (aside) => (matches(aside) ? '' : aside));
  const sentences = plain.split(SENTENCE_END).flatMap((sentence, number) => {
    const clauses = sentence.split(CLAUSE_START);
    const end = clauses.findIndex((clause, index) => matches(clause) && !(keepsFirst && number + index === 0));
    if (end === -1) return sentence;
    return end === 0 ? [] : clauses.slice(0, end).join('') + (sentence.endsWith('.') ? '.' : '');
  });
  return sentences.join(' ');
}

/** Replaces the terminal's way of doing something with the page's. */
const withPagePlaces = (text: string): string =>
  withPlaces(text)
    .replaceAll('named by --on', 'chosen for it')
    .replaceAll(', such as its .env file, and run `robonet app up`', ' under Variables on its page');

export const adviceForPage = (text: string): string => withoutClauses(withPagePlaces(text), ANY_FLAG, false);

export const statementForPage = (text: string): string => withoutClauses(withPagePlaces(text), OWN_FLAG, true);

/** Rewords the messages in a response. Fields, questions, logs and code stay as they are. */
export function forPage(response: unknown, methods: ReadonlySet<string>, formatTime?: (at: number) => string): unknown {
  // A kind of operation may have the name of a method.
  const withoutMethods = (text: string): string =>
    text.replace(/['`]?(?<![\w./-]|the operation )([a-z]\w*\.[a-z-]+)\b['`]?/g, (all, name: string) =>
      methods.has(name) ? 'a request' : all,
    );
  const local = (text: string): string =>
    formatTime === undefined ? text : withLocalTimes(text, formatTime).replace(/\b(?:at|on) (?=today \d)/g, '');
  const plain = (text: string): string => local(withoutIdentifiers(withoutMethods(text)));
  const reword = (value: unknown, key: string): unknown => {
    if (Array.isArray(value)) return value.map((item) => reword(item, key));
    if (typeof value === 'object' && value !== null) {
      const isVerbatim = ('kind' in value && value.kind === 'text') || ('code' in value && value.code === true);
      if (isVerbatim) return value;
      return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, reword(each, name)]));
    }
    if (typeof value !== 'string') return value;
    if (/^(?:next|empty)$/.test(key)) return plain(adviceForPage(value));
    const isStatement =
      /^(?:message|effect|progress|note|text|summary|steps|details|losses|warnings|cells|entries)$/.test(key);
    return isStatement && value.includes(' ') ? plain(statementForPage(value)) : value;
  };
  return reword(response, '');
}
