/** How node names are spoken, and which names a spoken form may mean. */
import { distance } from 'fastest-levenshtein';
import { plainWords } from '../common/grammar.ts';

export const CHOICES_MAX = 3;

/** "pi-attic2" is "pi attic 2". */
export function spokenName(name: string): string {
  return plainWords(name.replaceAll(/(?<=[a-z])(?=[A-Z\d])|(?<=\d)(?=[a-zA-Z])/g, ' '));
}

/** Each whole name, and each word that is part of at most three names, with the nodes that it may mean. `reserved` words are commands. */
export function spokenForms(names: readonly string[], reserved: ReadonlySet<string>): Map<string, readonly string[]> {
  const spoken = names.map((name) => ({ name, form: spokenName(name) })).filter(({ form }) => form !== '');
  const forms = new Map<string, readonly string[]>();
  for (const word of new Set(spoken.flatMap(({ form }) => form.split(' ')))) {
    const owners = spoken.filter(({ form }) => form.split(' ').includes(word)).map(({ name }) => name);
    if (/^[a-z]{3,}$/.test(word) && !reserved.has(word) && owners.length <= CHOICES_MAX) forms.set(word, owners);
  }
  for (const { name, form } of spoken) {
    const similar = spoken.filter((other) => other.name !== name && soundAlike(form, other.form)).map((other) => other.name);
    for (const variant of [form, form.replaceAll(/\b0+(?=\d)/g, '')]) forms.set(variant, [name, ...similar].slice(0, CHOICES_MAX));
  }
  return forms;
}

function soundAlike(a: string, b: string): boolean {
  const numbers = (form: string): string => (form.match(/\d+/g) ?? []).map((digits) => digits.replace(/^1([3-9])$/, '$10')).join();
  const letters = (form: string): string => form.replaceAll(/[\d ]/g, '');
  // Thirteen sounds like thirty, and so on; other numbers tell names apart.
  if (numbers(a) !== numbers(b)) return false;
  return distance(letters(a), letters(b)) <= (Math.min(a.length, b.length) >= 10 ? 2 : 1);
}
