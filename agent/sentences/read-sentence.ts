/**
 * From a sentence to its graph. It is cut into the longest phrases that have a meaning; every word must belong to one, and together they must say what is asked, or nothing is done: an unknown word
 * brings a suggestion, a missing part a question, a word of change a refusal, unless the sentence orders an action (read-order.ts). Pure, and the same everywhere.
 */
import type { Lexicon } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { readCopy } from './read-copy.ts';
import { readOrder } from './read-order.ts';
import { readQuestion } from './read-question.ts';
import { readSchedule } from './read-schedule.ts';
import { type Reading, unclear } from './reading.ts';
import { wordsOf } from './words.ts';

/** Marks that are no words, and say something all the same ("< 4 cores", "!attic"), or were meant for a shell. */
const SIGN = /[<>&|$`]|!(?=\w)|(?<=\s)\.(?=\d)/;

/** See the header. */
export function readSentence(sentence: string, lexicon: Lexicon): Reading {
  const words = wordsOf(sentence);
  if (words.length > LIMITS.wordsMax) return unclear(`these are ${String(words.length)} words; can you say it with ${String(LIMITS.wordsMax)}?`);
  const once = (part: readonly string[]): Reading => readOrder(part, lexicon) ?? readCopy(part, lexicon) ?? readQuestion(part, lexicon);
  const reading = readSchedule(words, lexicon, once) ?? once(words);
  const sign = SIGN.exec(sentence)?.[0];
  return (reading.kind === 'graph' || reading.kind === 'unclear') && sign !== undefined ? unclear(`what does "${sign}" mean here? Say it in words.`) : reading;
}
