/** Words cut into the longest phrases that have a meaning. */
import type { Lexicon, Meaning } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';

/** Some words, in lower case, with what they mean together; `undefined` for one that nobody knows. */
export interface Phrase {
  readonly text: string;
  readonly meaning: Meaning | undefined;
}

export function phrasesOf(words: readonly string[], lexicon: Lexicon): readonly Phrase[] {
  const small = words.map((word) => word.toLowerCase());
  const phrases: Phrase[] = [];
  for (let at = 0; at < small.length;) {
    const [phrase, length] = longest(small, at, lexicon);
    phrases.push(phrase);
    at += length;
  }
  return phrases;
}

/** What the phrases say, without those that nobody knows. */
export function meaningsOf(phrases: readonly Phrase[]): readonly Meaning[] {
  return phrases.flatMap(({ meaning }) => (meaning === undefined ? [] : [meaning]));
}

function longest(words: readonly string[], at: number, lexicon: Lexicon): readonly [Phrase, number] {
  for (let length = Math.min(LIMITS.phraseWordsMax, words.length - at); length > 0; length -= 1) {
    const text = words.slice(at, at + length).join(' ');
    const meaning = lexicon.get(text);
    if (meaning !== undefined) return [{ text, meaning }, length];
  }
  const text = words[at] ?? '';
  return [{ text, meaning: /^\d+(\.\d+)?$/.test(text) ? { kind: 'number', value: Number(text) } : undefined }, 1];
}
