/** Finds the words that a typo may stand for. Pure. */
import { editDistance } from '#core/terminal/suggest.ts';
import type { Lexicon } from './lexicon.ts';

export interface Dictionary {
  has(word: string): boolean;
  /** Returns all words of the dictionary, possibly with repetitions. */
  words(): readonly string[];
  allowsTwoSlips(word: string): boolean;
}

export interface Suggestion {
  /** The nearest words, best first. */
  readonly words: readonly string[];
  /** The entries of `words` that are so close to the typo that a question may use them without asking the user. */
  readonly likely: readonly string[];
}

/** Whether the word is within a typo of a node's name. "Atic" is more likely a misspelt node than a service. */
export function resemblesName(word: string, { names }: Lexicon): boolean {
  return names.some((name) => name.length >= 4 && editDistance(word, name.toLowerCase()) <= (name.length >= 7 ? 2 : 1));
}

export function suggest(typed: string, dictionary: Dictionary, lexicon: Lexicon): Suggestion | undefined {
  if (typed.length < 3 || typed.length > 40 || !/^[a-z][a-z\d-]*$/.test(typed)) return undefined;
  const parts = typed.split('-');
  if (parts.length > 1 && parts.every((part) => dictionary.has(part) && !/\d/.test(part)))
    return { words: [parts.join(' ')], likely: [parts.join(' ')] };
  const limit = typed.length >= 7 ? 2 : 1;
  const nameWords = new Set(lexicon.words('mesh').filter(lexicon.isName));
  const near: { readonly word: string; readonly cost: number }[] = [];
  for (const word of dictionary.words()) {
    if (
      Math.abs(word.length - typed.length) > limit ||
      word.length < 3 ||
      (word[0] !== typed[0] && word[0] !== typed[1] && word[1] !== typed[0] && !nameWords.has(word)) ||
      near.some((known) => known.word === word)
    )
      continue;
    const distance = editDistance(typed, word);
    if (distance <= (distance > 1 && !dictionary.allowsTwoSlips(word) ? 1 : limit))
      near.push({
        word,
        cost:
          distance +
          (isReordering(typed, word) ? 0 : word.length === typed.length ? 0.4 : word.length > typed.length ? 0.1 : 0.2),
      });
  }
  near.sort((a, b) => a.cost - b.cost);
  const [best] = near;
  const split = (best?.cost ?? 2) >= 2 ? splitCompound(typed, lexicon) : undefined;
  if (split !== undefined) return { words: [split], likely: [split] };
  if (best === undefined) return undefined;
  const nearest = near
    .filter(({ word, cost }) => cost === best.cost || (lexicon.isName(word) && lexicon.isName(best.word)))
    .map(({ word }) => word);
  return {
    words: near.slice(0, 3).map(({ word }) => word),
    likely: isDerived(typed, dictionary) ? [] : nearest.filter((word) => isLikelySlip(typed, word, lexicon)),
  };
}

/**
 * Whether `typed` is likely a typo of `word`. A short word with one letter changed is usually another word ("lead",
 * "load"), and pi-5 is not a typo of pi-4.
 */
function isLikelySlip(typed: string, word: string, lexicon: Lexicon): boolean {
  if (typed.replaceAll(/\D/g, '') !== word.replaceAll(/\D/g, '')) return false;
  if (isReordering(typed, word)) return true;
  if (typed[0] !== word[0] || (typed.length <= 4 && word.length <= typed.length && !/(.)\1/.test(typed))) return false;
  if (lexicon.isName(word)) return true;
  if (typed.length === word.length && typed.length <= 5) return isVowelSlip(typed, word);
  return editDistance(typed, word) === 1 || (lexicon.get(word)?.kind ?? 'filler') !== 'filler';
}

/**
 * Whether the word is a dictionary word with an ending such as -ed or -ing. "Mounted" and "hosting" are not typos of
 * "mounts" and "host".
 */
function isDerived(typed: string, dictionary: Dictionary): boolean {
  const stem = /^(.{4,})(?:ed|ing|er|ly)$/.exec(typed)?.[1];
  return stem !== undefined && dictionary.has(stem);
}

function isVowelSlip(a: string, b: string): boolean {
  return a.replaceAll(/[aeiou]/g, '_') === b.replaceAll(/[aeiou]/g, '_');
}

function isReordering(a: string, b: string): boolean {
  return a.length === b.length && a.split('').sort().join() === b.split('').sort().join();
}

/**
 * Splits two known nouns that were typed as one word, such as "diskspace" or "cputemp". Returns undefined if the word
 * is not such a pair.
 */
function splitCompound(typed: string, lexicon: Lexicon): string | undefined {
  const isNoun = (word: string): boolean =>
    ['topic', 'aspect', 'implied', 'name'].includes(lexicon.get(word)?.kind ?? '');
  for (let at = 3; at <= typed.length - 3; at += 1)
    if (isNoun(typed.slice(0, at)) && isNoun(typed.slice(at))) return `${typed.slice(0, at)} ${typed.slice(at)}`;
  return undefined;
}
