/** The first thing that is wrong with words: one of change counts wherever it stands, also behind one that nobody knows. Pure. */
import { nearest } from '#core/terminal/suggest.ts';
import type { Lexicon } from './lexicon.ts';
import type { Phrase } from './phrases.ts';
import type { Reading } from './reading.ts';

/** See the header; `undefined` where all words have a meaning that changes nothing. */
export function wordFault(phrases: readonly Phrase[], lexicon: Lexicon): Extract<Reading, { readonly kind: 'refused' | 'unknown' }> | undefined {
  const change = phrases.find(({ meaning }) => meaning?.kind === 'change')?.meaning;
  if (change?.kind === 'change') return { kind: 'refused', word: change.word, risk: change.risk };
  const unknown = phrases.find(({ meaning }) => meaning === undefined)?.text;
  return unknown === undefined ? undefined : { kind: 'unknown', word: unknown, suggestion: nearest(unknown, lexicon.words()) ?? null };
}
