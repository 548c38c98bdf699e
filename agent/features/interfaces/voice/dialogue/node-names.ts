/** How node names are spoken, and which names a spoken form may mean. */
import { distance } from 'fastest-levenshtein';
import { plainWords } from '../common/grammar.ts';

export const CHOICES_MAX = 3;

/** Returns a node's name as it is spoken: "pi-attic2" becomes "pi attic 2". */
export function spokenName(name: string): string {
  return plainWords(name.replaceAll(/(?<=[a-z])(?=[A-Z\d])|(?<=\d)(?=[a-zA-Z])/g, ' '));
}

/**
 * Maps each spoken form to the nodes that it may mean. The forms are whole names, and words that are part of at most
 * three names. `reserved` words are commands, and never stand for part of a name.
 */
export function spokenForms(names: readonly string[], reserved: ReadonlySet<string>): Map<string, readonly string[]> {
  const spoken = names.map((name) => ({ name, form: spokenName(name) })).filter(({ form }) => form !== '');
  const forms = new Map<string, readonly string[]>();
  for (const word of new Set(spoken.flatMap(({ form }) => form.split(' ')))) {
    const owners = spoken.filter(({ form }) => form.split(' ').includes(word)).map(({ name }) => name);
    if (/^[a-z]{3,}$/.test(word) && !reserved.has(word) && owners.length <= CHOICES_MAX) forms.set(word, owners);
  }
  for (const { name, form } of spoken) {
    const similar = spoken
      .filter((other) => other.name !== name && soundAlike(form, other.form))
      .map((other) => other.name);
    // People call pi-attic "the attic pi".
    for (const variant of [form, form.replaceAll(/\b0+(?=\d)/g, ''), form.replace(/^pi ([a-z]+)$/, '$1 pi')])
      forms.set(variant, [name, ...similar].slice(0, CHOICES_MAX));
  }
  return forms;
}

/**
 * Returns a phonetic key that is the same for most spellings of one sound: "pie" and "pi", "seller" and "cellar". The
 * first vowel counts, so "shade" is not "shed".
 */
function soundOf(word: string): string {
  const spellings: readonly (readonly [RegExp, string])[] = [
    [/ph/g, 'f'],
    [/c(?=[eiy])|z/g, 's'],
    [/ck|c(?!h)|q/g, 'k'],
    [/tch/g, 'ch'],
    [/igh|ie$|ye?$/g, 'i'],
    [/(.)\1/g, '$1'],
    [/(?<=[aeiou][^aeiou].*)[aeiou]+/g, 'a'],
  ];
  return spellings.reduce((sound, [pattern, replacement]) => sound.replaceAll(pattern, replacement), word);
}

/** Respells the words of free text that sound like one word of a name. `isKnown` words stay as they are. */
export function withNamesBySound(
  text: string,
  nameWords: readonly string[],
  isKnown: (word: string) => boolean,
): string {
  const bySound = Map.groupBy(new Set(nameWords), soundOf);
  const respell = (said: string): string => {
    const words = said.toLowerCase().split(' ');
    const [word, ...others] = words.every((one) => isKnown(one) || nameWords.includes(one))
      ? []
      : (bySound.get(soundOf(words.join(''))) ?? []);
    return word !== undefined && others.length === 0 ? word : said;
  };
  // A name may be heard as two words: "jelly fin".
  const joined = text.split(' ').reduce<readonly string[]>((words, word) => {
    const [, letters = '', end = ''] = /^([a-z]*)(.*)$/is.exec(word) ?? [];
    const pair = `${words.at(-1) ?? ''} ${letters}`;
    return /^[a-z]{2,} [a-z]{2,}$/i.test(pair) && respell(pair) !== pair
      ? [...words.slice(0, -1), respell(pair) + end]
      : [...words, word];
  }, []);
  return joined.join(' ').replaceAll(/(?<![\w'/.-])[a-z]{2,}(?![\w'/-]|\.\w)/gi, respell);
}

function soundAlike(a: string, b: string): boolean {
  const numbers = (form: string): string =>
    (form.match(/\d+/g) ?? []).map((digits) => digits.replace(/^1([3-9])$/, '$10')).join();
  const letters = (form: string): string => form.replaceAll(/[\d ]/g, '');
  // Thirteen sounds like thirty, and so on; other numbers tell names apart.
  if (numbers(a) !== numbers(b)) return false;
  return distance(letters(a), letters(b)) <= (Math.min(a.length, b.length) >= 10 ? 2 : 1);
}
