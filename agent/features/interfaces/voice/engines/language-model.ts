/** A trigram model in ARPA format. It prefers the word orders of a grammar's templates and phrasings, and allows any other. Pure. */
import { type Grammar, parse, type Sequence } from '../common/grammar.ts';

/**
 * The back-off mass: the probability that is left to the next shorter history, after a history of one word (`bigram`)
 * and of two (`trigram`).
 */
const BACKOFF = { bigram: 0.15, trigram: 0.25 } as const;
/** The share of the unigram probability that all words get equally. */
const UNIFORM = 0.5;
/**
 * The exponent that turns a choice's number of sentences into its weight, so that a rich template outweighs a single
 * phrase.
 */
const SIZE_EXPONENT = 0.2;
/**
 * The most trigrams in the model; rarer trigrams are left to the bigrams. pocketsphinx reads the model for each
 * utterance, so its size costs time.
 */
const TRIGRAMS_MAX = 30_000;

type Counts = Map<string, number>;

export function toArpa(grammar: Grammar): string {
  const trigrams = expectedTrigrams(grammar);
  const bigrams = sumBy(trigrams, withoutFirst, (count) => count);
  // As in Kneser-Ney smoothing, a word that follows many words is likely to follow others too.
  const unigrams = sumBy(bigrams, withoutFirst, () => 1);
  const words = new Set([...unigrams.keys(), ...(grammar.words ?? [])]);
  const kept = new Map(
    [...trigrams]
      .filter(([trigram]) => !trigram.startsWith('<s> <s>'))
      .sort(([, a], [, b]) => b - a)
      .slice(0, TRIGRAMS_MAX),
  );
  const histories = sumBy([...bigrams, ...trigrams], withoutLast, (count) => count);
  const keptHistories = sumBy([...bigrams, ...kept], withoutLast, (count) => count);
  const weightOf = (history: string): number =>
    (1 - (history.includes(' ') ? BACKOFF.trigram : BACKOFF.bigram)) / (histories.get(history) ?? 1);
  const backoffOf = (history: string): number => 1 - weightOf(history) * (keptHistories.get(history) ?? 0);
  const probabilityOf = (gram: string): number => {
    if (!gram.includes(' ')) return UNIFORM / words.size + ((1 - UNIFORM) * (unigrams.get(gram) ?? 0)) / bigrams.size;
    const history = withoutLast(gram);
    const count = kept.get(gram) ?? bigrams.get(gram) ?? 0;
    return weightOf(history) * count + backoffOf(history) * probabilityOf(withoutFirst(gram));
  };
  const line = (gram: string): string => `${log(probabilityOf(gram))} ${gram}`;
  const withBackoff = (gram: string): string => `${line(gram)} ${log(backoffOf(gram))}`;
  const sections = [
    [`-99 <s> ${log(backoffOf('<s>'))}`, ...[...words].map(withBackoff)],
    [...bigrams.keys()].map(withBackoff),
    [...kept.keys()].map(line),
  ];
  return [
    '\\data\\',
    ...sections.map((lines, index) => `ngram ${index + 1}=${lines.length}`),
    ...sections.map((lines, index) => `\n\\${index + 1}-grams:\n${lines.join('\n')}`),
    '\n\\end\\\n',
  ].join('\n');
}

/**
 * Returns how often each trigram is expected in a random sentence of the templates. No sentence is written out, since
 * there are millions.
 */
function expectedTrigrams({ templates, phrasings = [], lists, prefix }: Grammar): Counts {
  const trigrams: Counts = new Map();
  // `before` and the result hold the probability of each history of two words.
  const afterWord = (before: Counts, word: string): Counts => {
    const after: Counts = new Map();
    for (const [history, probability] of before) {
      add(trigrams, `${history} ${word}`, probability);
      add(after, `${withoutFirst(history)} ${word}`, probability);
    }
    return after;
  };
  const afterPart = (before: Counts, part: Sequence[number]): Counts => {
    if (typeof part === 'string') return part.split(' ').reduce(afterWord, before);
    const choices = part.map((choice) => ({ choice, weight: sizeOf(choice) ** SIZE_EXPONENT }));
    const total = choices.reduce((sum, { weight }) => sum + weight, 0);
    const after: Counts = new Map();
    // A choice with an empty list has no sentence.
    for (const { choice, weight } of choices.filter((one) => one.weight > 0)) {
      const share = new Map([...before].map(([history, probability]) => [history, (probability * weight) / total]));
      for (const [history, probability] of choice.reduce(afterPart, share)) add(after, history, probability);
    }
    return after;
  };
  for (const group of [templates, phrasings].filter(({ length }) => length > 0)) {
    const any = group.map((template) => parse(template, lists));
    const sentence: Sequence = prefix === undefined ? [any, '</s>'] : [prefix, any, '</s>'];
    sentence.reduce(afterPart, new Map([['<s> <s>', 1]]));
  }
  return trigrams;
}

/** Returns the number of sentences that a sequence can produce. */
function sizeOf(sequence: Sequence): number {
  const sizes = sequence.map((part) =>
    typeof part === 'string' ? 1 : part.reduce((sum, choice) => sum + sizeOf(choice), 0),
  );
  return sizes.reduce((product, size) => product * size, 1);
}

function sumBy(
  counts: Iterable<readonly [string, number]>,
  keyOf: (gram: string) => string,
  valueOf: (count: number) => number,
): Counts {
  const sums: Counts = new Map();
  for (const [gram, count] of counts) add(sums, keyOf(gram), valueOf(count));
  return sums;
}

function add(counts: Counts, key: string, count: number): void {
  counts.set(key, (counts.get(key) ?? 0) + count);
}

const withoutFirst = (gram: string): string => gram.slice(gram.indexOf(' ') + 1);
const withoutLast = (gram: string): string => gram.slice(0, gram.lastIndexOf(' '));
const log = (probability: number): string => Math.log10(probability).toFixed(3);
