/** Builds a pocketsphinx dictionary: from CMUdict where it has the word, otherwise from espeak-ng's phonemes. */
import { readFile } from 'node:fs/promises';
import { inputPath } from '#agent/platform/workloads/filter.ts';
import type { Language } from '../common/settings.ts';
import { MODEL_FOLDER } from './installed.ts';
import { runProgram } from './program.ts';
import { ESPEAK_VOICES } from './synthesis.ts';

const CACHED_WORDS_MAX = 5_000;

function table(text: string): ReadonlyMap<string, string> {
  return new Map(
    text.split(', ').map((entry) => [entry.slice(0, entry.indexOf(' ')), entry.slice(entry.indexOf(' ') + 1)]),
  );
}

const COMMON =
  'aɪ AY, aʊ AW, eɪ EY, oʊ OW, ɔɪ OY, oɪ OY, tʃ CH, dʒ JH, b B, d D, f F, ɡ G, h HH, j Y, k K, l L, m M, n N, ŋ NG, p P, r R, s S, ʃ SH, t T, θ TH, ð DH, ' +
  'v V, w W, z Z, ʒ ZH, i IY, ɪ IH, ɛ EH, e EH, u UW, ʊ UH, o OW, ɔ AO';

/**
 * Maps IPA symbols to the phones of the English acoustic model. Spanish sounds lie between English sounds, so Spanish
 * has several maps, each of which gives a variant of a word.
 */
const PHONES: Readonly<Record<Language, readonly ReadonlyMap<string, string>[]>> = {
  en: [table(`${COMMON}, ɹ R, ɾ T, ʔ T, x K, æ AE, a AE, ɑ AA, ɒ AA, ʌ AH, ə AH, ɐ AH, ᵻ IH, ɚ ER, ɜ ER`)],
  es: ['a AA, ɾ R', 'a AA, ɾ D, e EY, ð D', 'a AH, ɾ R, e IH, β V', 'a AE, ɾ R, e EY, ð D, o AO'].map((variant) =>
    table(`${COMMON}, β B, ɣ G, x HH, ʝ Y, ʎ Y, ɲ N Y, ${variant}`),
  ),
};

/** Pronunciations, keyed by language and word, of words that neither CMUdict nor espeak-ng pronounces as people do. */
const OVERRIDES: Readonly<Record<string, readonly string[]>> = {
  'en robo': ['R OW B OW'],
  'en robonet': ['R OW B OW N EH T', 'R OW B AH N EH T', 'R OW B AH N AH T'],
  'en wifi': ['W AY F AY'],
  'en pis': ['P AY Z', 'P IH S'],
  'en ip': ['AY P IY', 'IH P'],
  'en wiki': ['W IH K IY', 'W IY K IY'],
  'en nas': ['N AE S', 'N AE Z', 'N AA Z'],
};

const cache = new Map<string, readonly string[]>();

export async function dictionaryOf(words: readonly string[], language: Language, signal: AbortSignal): Promise<string> {
  const known = new Map(
    words.map((word) => [word, OVERRIDES[`${language} ${word}`] ?? cache.get(`${language} ${word}`) ?? []]),
  );
  const missing = (): string[] => words.filter((word) => known.get(word)?.length === 0);
  if (language === 'en' && missing().length > 0) {
    const dictionary = await readFile(`${MODEL_FOLDER}/cmudict-en-us.dict`, 'latin1');
    const wanted = new Set(missing());
    for (const [, word = '', phones = ''] of dictionary.matchAll(/^([^ (\n]+)(?:\(\d\))? (.+)/gm))
      // A slice would keep the whole file in memory.
      if (wanted.has(word))
        known.set(word, [
          ...new Set([...(known.get(word) ?? []), ...withWeakVowels(word, phones.split(' ').join(' '))]),
        ]);
  }
  const rest = missing();
  if (rest.length > 0) {
    const text = rest.map((word) => `${word}.\n\n`).join('');
    const ipa = await runProgram(
      'espeak-ng',
      ['-q', '--ipa', '--sep= ', '-v', ESPEAK_VOICES[language], '-f', inputPath(0)],
      [text],
      signal,
    );
    const lines = ipa.toString().match(/^.*\S.*$/gm) ?? [];
    for (const [index, word] of rest.entries())
      known.set(word, [...new Set(PHONES[language].map((phones) => phonesOf(lines[index] ?? '', phones)))]);
  }
  if (cache.size > CACHED_WORDS_MAX) cache.clear();
  for (const [word, variants] of known) cache.set(`${language} ${word}`, variants);
  return [...known]
    .flatMap(([word, variants]) =>
      variants.map((phones, index) => `${word}${index === 0 ? '' : `(${index + 1})`} ${phones}\n`),
    )
    .join('');
}

/**
 * Returns a pronunciation together with its variants for unstressed vowels. CMUdict often has only one of them, as in
 * "reboot" and "kitchen".
 */
function withWeakVowels(word: string, phones: string): readonly string[] {
  const prefixed = /^re[^ae]/.test(word) ? phones.replace(/^R IY /, 'R IH ') : phones;
  const suffixed = /..e[nt]$/.test(word) ? phones.replace(/ AH ([NT])$/, ' IH $1') : phones;
  return [phones, prefixed, suffixed];
}

function phonesOf(ipa: string, phones: ReadonlyMap<string, string>): string {
  const symbols = ipa.match(new RegExp([...phones.keys()].join('|'), 'gu')) ?? [];
  return symbols.map((symbol) => phones.get(symbol)).join(' ') || 'AH';
}
