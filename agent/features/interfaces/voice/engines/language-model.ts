/** A bigram model in ARPA format. It prefers the word order of a grammar's templates, and allows any other. Pure. */
import { type Grammar, successorsOf } from '../common/grammar.ts';

/** The probability that a word is followed by one that follows it in no template. */
const BACKOFF = 0.15;

export function toArpa(grammar: Grammar): string {
  const successors = successorsOf(grammar);
  // As in Kneser-Ney smoothing, a word that follows many words is likely to follow others too.
  const weights = new Map((grammar.words ?? []).map((word) => [word, 1]));
  for (const word of [...successors.values()].flatMap((next) => [...next]))
    weights.set(word, (weights.get(word) ?? 1) + 1);
  const total = [...weights.values()].reduce((sum, weight) => sum + weight, 0);
  const log = (probability: number): string => Math.log10(probability).toFixed(3);
  const unigramOf = (word: string): number => (weights.get(word) ?? 0) / total;
  const unigrams = [
    `-99 <s> ${log(BACKOFF)}`,
    ...[...weights.keys()].map((word) => `${log(unigramOf(word))} ${word} ${log(successors.has(word) ? BACKOFF : 1)}`),
  ];
  const bigrams = [...successors].flatMap(([previous, next]) =>
    [...next].map((word) => `${log((1 - BACKOFF) / next.size + BACKOFF * unigramOf(word))} ${previous} ${word}`),
  );
  return [
    '\\data\\',
    `ngram 1=${unigrams.length}`,
    `ngram 2=${bigrams.length}`,
    '',
    '\\1-grams:',
    ...unigrams,
    '',
    '\\2-grams:',
    ...bigrams,
    '',
    '\\end\\',
    '',
  ].join('\n');
}
