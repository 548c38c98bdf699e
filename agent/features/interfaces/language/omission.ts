/** Which words a question can do without, by their word class and their place in the sentence. Pure. */
import { phrases } from '#agent/features/work/queries/public/question.ts';
import type { Said } from './fill-frame.ts';
import { type CompiledFrame, FILLER_KEYS, GENERAL_KEYS, stemOf } from './frame-words.ts';
import type { Known } from './reason.ts';
import { rangeOf } from './time-range.ts';
import { LIGHT_WORDS, MODIFIERS } from './word-classes.ts';

/**
 * The class of a word that may be left out of a question:
 * - `modifier`: never decides what is asked.
 * - `light`: does not decide it if another word names the topic.
 * - `content`: may decide it, so the answer notes that the word was ignored.
 */
export type Omission = keyof typeof OMISSION_COSTS;

export const OMISSION_COSTS = { modifier: 1, light: 2, content: 4 } as const;

/** Function words that carry a negation, a condition, an agent or a list. */
const MEANINGFUL =
  /^(?:not|no|never|without|if|unless|who|whose|and|or|but|only|than|before|average|next|missing|backed|backups?|was|were|did|had|will|where|when|why|how|long|hourly|daily|weekly|monthly)$/;
const MEANINGFUL_KINDS =
  /^(?:name|service|need|condition|superlative|compare|except|number|unit|offline|stopped|less)$/;
const BEFORE_NOUN =
  /^(?:the|an?|my|our|your|its|their|this|that|which|what|many|much|any|some|of|on|in|for|from|about|with|at|is|are|was|were|does|did|has|show|list|check|and|or)$/;
const DETERMINER = /^(?:the|my|our|on|of|in|for)$/;
const NO_NOUN = /\w{3}(?:ing|ed|ly|able|ible|ful|ous)$/;
const NEGATION = /^(?:not|no|never|without)$/;

const keysOf = (list: string): ReadonlySet<string> => new Set(phrases(list).map(stemOf));
const MODIFIER_KEYS = keysOf(MODIFIERS);
const LIGHT_KEYS = keysOf(LIGHT_WORDS);

/**
 * Returns the omission class of the word at each position of `said.grams`. Undefined marks a word that must stay: a
 * name, number, time, negation, topic or unknown noun.
 */
export function omissionsOf(
  said: Said,
  frames: readonly CompiledFrame[],
  known: Known,
): readonly (Omission | undefined)[] {
  const { grams, lexicon, now } = said;
  const words = grams.flatMap((here) => here.slice(0, 1));
  const times = grams.flat().filter(({ text }) => rangeOf(text, now) !== undefined);
  const questions = frames.filter(({ verbs }) => verbs.size === 0);
  const isNegated = words.some(({ text }) => NEGATION.test(text));
  const hasSubject = words.some(({ text }) => known.isName(text) && !known.isNode(text));
  return words.map(({ text, key, start, next }, at) => {
    const tag = lexicon.get(text);
    const isInTime = times.some((time) => time.start <= start && time.next >= next);
    if (known.isName(text) || MEANINGFUL.test(text) || /[\d./]/.test(text) || isInTime) return undefined;
    if (MODIFIER_KEYS.has(key)) return 'modifier';
    // A negation may belong to any other word.
    if (isNegated) return undefined;
    if (FILLER_KEYS.question.has(key)) return tag === undefined ? 'modifier' : 'light';
    // "The landing node" is one that the mesh does not know.
    if (/^nodes?$/.test(lexicon.get(words[at + 1]?.text ?? '')?.kind ?? '')) return undefined;
    if (words[at - 1]?.text === 'been' && at === words.length - 1) return undefined;
    if (LIGHT_KEYS.has(key) || tag?.kind === 'filler') return 'light';
    if (MEANINGFUL_KINDS.test(tag?.kind ?? '')) return undefined;
    if (GENERAL_KEYS.has(key)) return 'light';
    // The last word of a question is usually what it asks for.
    const isFocus = at === words.length - 1 || /^(?:been|being)$/.test(words[at - 1]?.text ?? '');
    if (tag?.kind === 'topic' || tag?.kind === 'change' || isFocus) return undefined;
    const isIncidental = questions.some(({ also }) => also.has(key));
    const isTopic = questions.some(({ nouns }) => nouns[0]?.has(key) === true);
    if (isTopic && !isIncidental) return undefined;
    // Beside the name of an app or file, such a word is not what the question is about.
    if (isIncidental && hasSubject) return 'content';
    return mayBeNoun(start, said, known) ? undefined : 'content';
  });
}

/**
 * Whether the word at `start` may be a noun. Such a word must not be omitted: "is my phone backed up?" and "is the shed
 * door locked?" are about things outside the mesh.
 */
function mayBeNoun(start: number, { utterance: { words }, lexicon }: Said, known: Known): boolean {
  const at = words.findIndex((word) => word.start === start);
  const text = words[at]?.text ?? '';
  const before = words[at - 1]?.text;
  if (NO_NOUN.test(text) && !DETERMINER.test(before ?? '')) return false;
  if (before === undefined || BEFORE_NOUN.test(before) || lexicon.get(text)?.kind === 'unsupported') return true;
  const followsAdjective = /^(?:the|an?|my|our|any)$/.test(words[at - 2]?.text ?? '');
  // After "does the wiki", the verb is still to come.
  const awaitsVerb = words
    .slice(Math.max(0, at - 3), at)
    .some((word) => /^(?:do|does|did|can|would|will)$/.test(word.text));
  return (known.isName(before) || followsAdjective) && !awaitsVerb;
}
