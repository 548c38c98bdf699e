/**
 * From a sentence to its graph. It is cut into the longest phrases that have a meaning; every word must belong to one, and together they must say what is asked, or nothing is done: an unknown word
 * brings a suggestion, a missing part a question, a word of change a refusal, unless the sentence orders an action (read-order.ts). Pure, and the same everywhere.
 */
import type { Lexicon } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { phrasesOf } from './phrases.ts';
import { readCopy } from './read-copy.ts';
import { readOrder } from './read-order.ts';
import { readQuestion } from './read-question.ts';
import { readSchedule } from './read-schedule.ts';
import { type Reading, unclear } from './reading.ts';
import { graphFault } from '#agent/features/plans/type-check.ts';
import { wordFault } from './word-fault.ts';
import { wordsOf } from './words.ts';

/** Marks that are no words, and say something all the same ("< 4 cores", "!attic"), or were meant for a shell. */
const SIGN = /[<>&|$`]|!(?=\w)|(?<=\s)\.(?=\d)/;

export function readSentence(sentence: string, lexicon: Lexicon): Reading {
  const words = wordsOf(sentence);
  if (words.length > LIMITS.wordsMax) return unclear(`these are ${String(words.length)} words; can you say it with ${String(LIMITS.wordsMax)}?`);
  const once = (part: readonly string[]): Reading => readOrder(part, lexicon) ?? readCopy(part, lexicon) ?? readQuestion(part, lexicon);
  const reading = readSchedule(words, lexicon, once) ?? once(words);
  const sign = SIGN.exec(sentence)?.[0];
  if ((reading.kind === 'graph' || reading.kind === 'unclear') && sign !== undefined) return unclear(`what does "${sign}" mean here? Say it in words.`);
  const fault = reading.kind === 'graph' ? graphFault(reading.graph, lexicon.verbs) : undefined;
  return fault === undefined ? reading : unclear(fault);
}

/** Whether a language model may try: only words that nobody knows stand in the way, and it has no word of change, no order and no sign for a shell. */
export function mayBeProposed(sentence: string, lexicon: Lexicon): boolean {
  if (readSentence(sentence, lexicon).kind !== 'unknown' || SIGN.test(sentence)) return false;
  const words = wordsOf(sentence);
  return wordFault(phrasesOf(words, lexicon), lexicon)?.kind !== 'refused' && words.every((_, at) => readOrder(words.slice(at), lexicon) === undefined);
}
