/** Splits a sentence into normalised words: lower case, no contractions, numbers as digits, units apart from their numbers. Pure. */
import { phrases } from '#agent/features/work/queries/public/question.ts';
import { UNITS } from './english.ts';
import { ask, type Span, spanOf } from './reading.ts';

export interface Word extends Span {
  readonly text: string;
  /** The word as it was typed, so that paths and service names keep their case. */
  readonly raw: string;
}

/** Matches characters that were meant for a shell, or that would change the meaning if they were skipped. */
const SHELL_SIGN = /[|$`*~]|&&|!(?=[\w=])|(?<=\s)\.(?=\d)|\d,\d(?!\d\d\b)/;
const WORD =
  /[<>]=?|[≥≤=%&+,;?]|\.\.\.|…|\d{1,2}:\d\d(?:[ap]m)?\b|\d{1,3}(?:,\d{3})+\b|(?:[^\s<>=≥≤%&,;?!"“”()[\]{}:….]|\.(?!\.\.?(?!\/))|\.\.(?=\/))+/giu;

const REPLACEMENTS = new Map(
  Object.entries({
    '&': 'and',
    '≥': '>=',
    '≤': '<=',
    ';': ',',
    '-': ',',
    '–': ',',
    '—': ',',
    cannot: 'can not',
    "can't": 'can not',
    "won't": 'will not',
    "let's": 'lets',
    whats: 'what is',
    hows: 'how is',
    whos: 'who is',
    wheres: 'where is',
    thats: 'that is',
    theres: 'there is',
    im: 'i am',
    id: 'i would',
    gimme: 'give me',
    wanna: 'want to',
    lemme: 'let me',
    teh: 'the',
    hte: 'the',
    adn: 'and',
    u: 'you',
    ya: 'you',
    r: 'are',
    n: 'and',
    wat: 'what',
    wats: 'what is',
    ls: 'list',
    svc: 'service',
    svcs: 'services',
    wf: 'workflow',
    cfg: 'config',
    conf: 'config',
    vol: 'volume',
    vols: 'volumes',
    ctr: 'container',
    nite: 'night',
    tonite: 'tonight',
    yday: 'yesterday',
    wk: 'week',
    wks: 'weeks',
    rn: 'now',
    b4: 'before',
    pics: 'pictures',
    pic: 'picture',
    atm: 'now',
    ur: 'your',
    abt: 'about',
    wut: 'what',
    informations: 'information',
    datas: 'data',
    softwares: 'software',
    whens: 'when is',
    whys: 'why is',
    ive: 'i have',
    gonna: 'going to',
    'a.m': 'am',
    'p.m': 'pm',
    'w/': 'with',
    'w/o': 'without',
    'and/or': 'or',
    vs: 'versus',
    cant: 'can not',
    wont: 'will not',
  }),
);
const CONTRACTIONS: readonly (readonly [RegExp, string])[] = [
  [/^(do|does|did|is|are|was|were|has|have|had|should|would|could|must|need)n'?t$/, '$1 not'],
  [/^(what|who|how|where|that|it|there|which|everything|anything|something|everyone|when|why)'s$/, '$1 is'],
  [/'s$/, ''],
  [/'re$/, ' are'],
  [/'d$/, ' would'],
  [/'m$/, ' am'],
  [/'ve$/, ' have'],
  [/'ll$/, ' will'],
];
const SMALL_NUMBERS = phrases(
  'zero, one, two, three, four, five, six, seven, eight, nine, ten, eleven, twelve, thirteen, fourteen, fifteen, sixteen, seventeen, eighteen, nineteen',
);
const TENS = phrases('twenty, thirty, forty, fifty, sixty, seventy, eighty, ninety');
const TIME_UNIT = '(?:second|minute|hour|day|week|month|year)';
const IDIOMS: readonly (readonly [RegExp, string])[] = [
  [/\b(?:an? )?half(?: an? |-| )hour\b(?!ly)/, '30 minutes'],
  [/\b(?:an? )?quarter (?:of an )?hour\b/, '15 minutes'],
  [/\ban hour and a half\b/, '90 minutes'],
  [/\b(?:a )?couple(?: of)?\b/, '2'],
  [/\bupdate and (?:apt |apt-get )?upgrade\b/, 'upgrade'],
  [/(?<!(?:\d|%|gb|mb|c|degrees|days) )\+/, 'and'],
  [/(?<=\b(?:all|everything|nodes|machines) )bar\b/, 'except'],
  [/(?<=\bleave .*)\b(?:alone|untouched|out)$/, ''],
  [/\b3 quarters\b/, '75 %'],
  [/(?<=(?:than|over|under|above|below|least) )half(?: an? (?:gig|gb|gigabyte))\b/, '512 mb'],
  [/(?<=(?:than|over|under|above|below|least) )half\b|\bhalf(?= full)/, '50 %'],
  [/(?<=(?:than|over|under|above|below|least) )a quarter\b/, '25 %'],
  [
    new RegExp(
      `(?<=\\b(?:than|over|under|above|below|least|in|for|within) )an?(?= (?:${TIME_UNIT}|gig|gb|gigabyte|terabyte)\\b)`,
    ),
    '1',
  ],
  [
    new RegExp(
      `(?<=\\b(?:than|over|under|above|below|least|at|top|bottom) )one\\b(?! of| (?:node|pi|machine|place|disk|copy)\\b)|\\bone(?= (?:${TIME_UNIT}|gig|gb|gigabyte|percent|am|pm|core)\\b)`,
    ),
    '1',
  ],
];

export const NUMBER_WORDS: readonly string[] = [...SMALL_NUMBERS, ...TENS, 'hundred'];

/** Splits a sentence into normalised words. `isName` protects names such as "4g" and "r" from normalisation. */
export function tokenize(sentence: string, isName: (text: string) => boolean): readonly Word[] {
  const sign = SHELL_SIGN.exec(sentence)?.[0];
  if (sign !== undefined) ask(`what does "${sign}" mean here? Say it in words.`);
  const words = [...sentence.replaceAll(/[‘’]/g, "'").matchAll(WORD)].flatMap(
    ({ 0: found, index }): readonly Word[] => {
      if (found === '...' || found === '…') return [];
      // A path keeps its leading dots.
      const lead = (/\/|^'*\.[a-z_]/i.test(found) ? /^'*/ : /^['.]*/).exec(found)?.[0].length ?? 0;
      const raw = found.slice(lead).replace(/['.]+$/, '');
      const span = { start: index + lead, end: index + lead + raw.length };
      const texts =
        raw === '' ? [] : isName(raw.toLowerCase()) ? [raw.toLowerCase()] : normalise(raw.toLowerCase()).split(' ');
      const isSentenceEnd = /\w\.$/.test(found) && !/^[ap]\.m$/i.test(raw);
      return [
        ...texts.map((text) => ({ text, raw: texts.length === 1 ? raw : text, ...span })),
        ...(isSentenceEnd ? [{ text: ',', raw: '.', start: span.end, end: span.end + 1 }] : []),
      ];
    },
  );
  return IDIOMS.reduce((result, [pattern, text]) => replaceAll(result, pattern, text), joinNumbers(words));
}

function normalise(text: string): string {
  const [, number, unit = ''] = /^(\d+(?:\.\d+)?)-?(\D+)$/.exec(text) ?? [];
  if (number !== undefined && (UNITS.has(unit) || /^[ap]\.?m$/.test(unit))) return `${number} ${unit.replace('.', '')}`;
  if (/^\d+:\d\d[ap]m$/.test(text)) return `${text.slice(0, -2)} ${text.slice(-2)}`;
  if (/^\d+(,\d{3})+$/.test(text)) return text.replaceAll(',', '');
  if (/^[a-z]+ty-[a-z]+$/.test(text) && text.split('-').every((part) => NUMBER_WORDS.includes(part)))
    return text.replace('-', ' ');
  const contraction = CONTRACTIONS.find(([pattern]) => pattern.test(text));
  return REPLACEMENTS.get(text) ?? (contraction === undefined ? text : text.replace(...contraction));
}

/** Converts number words to digits: "eighty five" becomes 85. A lone "one" stays, because it is also a pronoun. */
function joinNumbers(words: readonly Word[]): readonly Word[] {
  const result: Word[] = [];
  let value: number | undefined;
  for (const word of words) {
    const small = SMALL_NUMBERS.indexOf(word.text);
    const tens = TENS.indexOf(word.text);
    const own = tens >= 0 ? (tens + 2) * 10 : small >= 0 ? small : word.text === 'hundred' ? 100 : undefined;
    const last = result.at(-1);
    const before = own === 100 && last?.text === 'a' ? 1 : value;
    if (
      own !== undefined &&
      before !== undefined &&
      last !== undefined &&
      (own === 100 ? before < 10 : before >= 20 && before % (own < 10 ? 10 : 100) === 0)
    ) {
      value = own === 100 ? before * 100 : before + own;
      result[result.length - 1] = { ...last, text: String(value), end: word.end };
    } else {
      value = own;
      result.push(own === undefined || own === 1 ? word : { ...word, text: String(own) });
    }
  }
  return result;
}

export function textOf(words: readonly { readonly text: string }[]): string {
  return words.map(({ text }) => text).join(' ');
}

export interface WordMatch {
  /** The position of the first matched word. `to` is the position after the last. */
  readonly from: number;
  readonly to: number;
  readonly groups: Readonly<Record<string, string | undefined>>;
}

/**
 * Finds the first match of a pattern in the words joined by spaces. Returns undefined if there is none, or if it does
 * not cover whole words.
 */
export function findWords(words: readonly Word[], pattern: RegExp): WordMatch | undefined {
  const text = textOf(words);
  const match = pattern.exec(text);
  if (match === null || (text[match.index - 1] ?? ' ') !== ' ' || (text[match.index + match[0].length] ?? ' ') !== ' ')
    return undefined;
  const from = text.slice(0, match.index).split(' ').length - 1;
  return { from, to: from + match[0].split(' ').length, groups: match.groups ?? {} };
}

export function replaceAll(words: readonly Word[], pattern: RegExp, replacement: string): readonly Word[] {
  const match = findWords(words, pattern);
  if (match === undefined) return words;
  const span = spanOf(words.slice(match.from, match.to));
  const added = replacement === '' ? [] : replacement.split(' ').map((text) => ({ text, raw: text, ...span }));
  return replaceAll(words.toSpliced(match.from, match.to - match.from, ...added), pattern, replacement);
}
