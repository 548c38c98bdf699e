/** What is said in one turn, as a caption and as text for a synthesiser. */
import type { Language } from '../common/settings.ts';
import { MESSAGES } from './messages.ts';
import { spokenName } from './node-names.ts';

/**
 * One part of a reply. A plain string is in the user's language. `english` holds text from other features, which exists
 * only in English.
 */
export type Part = string | { readonly english: string };

export type ReplyKind =
  | 'answer'
  | 'question'
  | 'not-understood'
  | 'refusal'
  | 'error'
  | 'notice'
  | 'warning'
  | 'critical';

export interface Reply {
  readonly kind: ReplyKind;
  readonly parts: readonly Part[];
}

export interface Passage {
  readonly text: string;
  readonly language: Language;
}

const UNITS: readonly (readonly [symbol: string, en: string, es: string])[] = [
  ['°C', 'degrees', 'grados'],
  ['%', 'percent', 'por ciento'],
  ['Ti?B', 'terabytes', 'terabytes'],
  ['Gi?B', 'gigabytes', 'gigabytes'],
  ['Mi?B', 'megabytes', 'megabytes'],
  ['[Kk]i?B', 'kilobytes', 'kilobytes'],
  ['ms', 'milliseconds', 'milisegundos'],
  ['s', 'seconds', 'segundos'],
  ['min', 'minutes', 'minutos'],
  ['h', 'hours', 'horas'],
  ['d', 'days', 'días'],
  ['V', 'volts', 'voltios'],
];

export function inEnglish(text: string): Part {
  const trimmed = text.trim();
  return { english: `${trimmed}${/[.?!]$/.test(trimmed) ? '' : '.'}` };
}

/**
 * Joins a reply's neighbouring parts of one language into passages. Begins with a notice if some parts are not in the
 * user's language.
 */
export function passagesOf({ parts }: Reply, language: Language): Passage[] {
  const notice =
    language !== 'en' && parts.some((part) => typeof part !== 'string') ? [MESSAGES[language].englishOnly] : [];
  const passages: Passage[] = [];
  for (const part of [...notice, ...parts]) {
    const next: Passage = typeof part === 'string' ? { text: part, language } : { text: part.english, language: 'en' };
    const previous = passages.at(-1)?.language === next.language ? passages.pop() : undefined;
    passages.push(previous === undefined ? next : { ...next, text: `${previous.text} ${next.text}` });
  }
  return passages;
}

export function captionOf(reply: Reply, language: Language): string {
  return passagesOf(reply, language)
    .map(({ text }) => text)
    .join(' ');
}

/** Spells out node names, addresses and units, and removes what a synthesiser would read as markup. */
export function speakable({ text, language }: Passage, nodes: readonly string[]): string {
  const isEnglish = language === 'en';
  const named = text.replaceAll(/[\w-]+(?:\.[\w-]+)*/g, (word) => (nodes.includes(word) ? spokenName(word) : word));
  const dotted = named.replaceAll(/\b\d+(?:\.\d+){3}\b/g, (address) =>
    address.replaceAll('.', isEnglish ? ' dot ' : ' punto '),
  );
  return UNITS.reduce(
    (result, [symbol, en, es]) =>
      result.replaceAll(new RegExp(`(?<=\\d) ?${symbol}(?![\\w-])`, 'g'), ` ${isEnglish ? en : es}`),
    dotted,
  )
    .replaceAll(/[\p{Cc}`"*<>[\]_|]/gu, ' ')
    .replaceAll(/ +/g, ' ');
}
