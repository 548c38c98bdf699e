/**
 * The last attempt at a sentence without a plan: the fewest synonyms and omissions that give it one. All words come from
 * closed classes, so a name, number, time, negation or unknown word is never lost. Pure.
 */
import { stepOf } from '#agent/lib/plans/graph.ts';
import { phrases } from '#agent/lib/queries/question.ts';
import { FILLER_KEYS, GENERAL_KEYS, keyOf, stemOf } from './frame-words.ts';
import type { Lexicon } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { readExactly, utteranceOf } from './read-sentence.ts';
import { applyEdits, changesSomething, type Edit, type PlanReading } from './reading.ts';
import { RANGE_WORDS } from './time-range.ts';
import { textOf } from './tokenize.ts';
import type { Declared } from './vocabularies.ts';
import { anyOf, BYSTANDERS, LIGHT_WORDS, MODIFIERS, SYNONYMS } from './word-classes.ts';

interface Change extends Edit {
  /** What the plan must have found in other words, because the omitted word might have been that. */
  readonly needs?: 'topic' | 'topic and name';
}

const QUESTION = new RegExp(
  `^(?:(?:on|in|at|to|for|from) (?=wh|how))?${anyOf(`names of, is, are, am, was, were, has, have, do i, do we, do you, do the, do my, do any, do all, does, did, what, which, who, where,
    whereabouts, when, since when, why, how, any, anything, anyone, everything, all, show, list, tell, give me, send me, remind me,
    let me, check, checking, see, know, find out, i forgot, i forget, i wonder, can i trust, can i rely, can i see, can i still, can i restore`)} `,
);
/** These ask for instructions or a prediction, not about the state. */
const NOT_ABOUT_STATE = /^how (?:to|(?:do|can|should) (?:i|we)) |^what .*\bif\b|\bwill\b|^remind me to |^let me know /;
/** Function words that carry a tense, a condition, an agent or a list. */
const MEANINGFUL =
  /^(?:was|were|did|had|if|whether|who|whose|and|or|where|how|from|by|over|average|level|long|often|times?|next|report|installed|missing)$/;
const NEGATION = /\b(?:not|no|never|without)\b/;
const BYSTANDER = new RegExp(`(?:\\b(?:for|to)|(?<=\\b(?:give|send|tell))) (?:my|our|the) ${anyOf(BYSTANDERS)}\\b`);
const PRESENT_TIME = /(?<=^(?:how )?(?:is|are) .*) (?:today|this (?:morning|afternoon|evening))$/;
/** The occasion of a question, at its end. */
const OCCASION =
  / (?:(?:after|despite|following) (?:the|that|this|all|my) [a-z ]+|(?<=\bsurvived? )the [a-z ]+|since (?:i|we) [a-z ]+|(?:for|to run|to install) (?:another|one more|a new) \w+|(?:that )?(?:i|we) (?:have not|should|need to|ought to) \w+(?: about| at| of)?(?: yet)?)$/;

const keysOf = (list: string): ReadonlySet<string> => new Set(phrases(list).map(stemOf));
const MODIFIER_KEYS = keysOf(MODIFIERS);
const LIGHT_KEYS = keysOf(LIGHT_WORDS);
const SYNONYM_PATTERNS = Object.entries(SYNONYMS).map(
  ([text, list]) => [text, new RegExp(`(?<!\\S)${anyOf(list)}(?!\\S)`, 'g')] as const,
);

/** A question with a read-only plan. `isName` tells the names of this mesh, which must all be in `declared`. */
export function rewordedQuestion(
  sentence: string,
  lexicon: Lexicon,
  declared: Declared,
  isName: (word: string) => boolean,
): string | undefined {
  const words = utteranceOf(sentence, lexicon)?.words ?? [];
  const normal = textOf(words);
  const isQuestion = QUESTION.test(normal) || lexicon.get(words[0]?.text ?? '')?.kind === 'topic';
  if (!isQuestion || NOT_ABOUT_STATE.test(normal)) return undefined;
  // The name of a file keeps its case.
  const question = words.map(({ text, raw }) => (/\w[./]\w/.test(text) ? raw : text)).join(' ');
  const changes = changesOf(question, lexicon, declared.frames).filter(
    ({ start, end }) => !question.slice(start, end).split(' ').some(isName),
  );
  for (const chosen of subsetsOf(changes).take(LIMITS.rewordingsMax)) {
    const text = applyEdits(question, chosen).replaceAll(/ +/g, ' ').trim();
    const plan = readExactly(text, lexicon, declared);
    if (plan.kind !== 'graph' || changesSomething(plan) || stepOf(plan.graph, 'schedule') !== undefined) continue;
    const needs = new Set(chosen.flatMap((change) => change.needs ?? []));
    const hasName = plan.intent?.filled?.some(({ typed }) => isName(typed)) === true;
    if (needs.has('topic and name') && !hasName) continue;
    if (needs.size === 0 || hasTopic(plan, text)) return text;
  }
  return undefined;
}

/** Those that keep the most meaning are first. */
function changesOf(question: string, lexicon: Lexicon, frames: Declared['frames']): readonly Change[] {
  const replacing = (match: RegExpExecArray, text: string): Edit => ({
    start: match.index,
    end: match.index + match[0].length,
    text,
  });
  const words = [...question.matchAll(/\S+/g)].filter(([word]) => !MEANINGFUL.test(word));
  // A function word of the frames or of the queries is one of both.
  const isFunctionWord = (word: string): boolean =>
    FILLER_KEYS.question.has(stemOf(word)) && lexicon.get(word) === undefined;
  const isModifier = ([word]: RegExpExecArray): boolean => MODIFIER_KEYS.has(stemOf(word)) || isFunctionWord(word);
  const isLight = ([word]: RegExpExecArray): boolean =>
    LIGHT_KEYS.has(stemOf(word)) ||
    (lexicon.get(word)?.kind === 'filler' && keyOf(word) !== '' && !FILLER_KEYS.question.has(stemOf(word)));
  const isIncidental = ([word]: RegExpExecArray): boolean =>
    /^(?:filler|change|unsupported)$/.test(lexicon.get(word)?.kind ?? 'filler') &&
    !RANGE_WORDS.includes(word) &&
    !FILLER_KEYS.question.has(stemOf(word)) &&
    frames.some(({ verbs, also }) => verbs.size === 0 && also.has(stemOf(word)));
  const asides = [OCCASION, BYSTANDER, PRESENT_TIME]
    .map((pattern) => pattern.exec(question))
    .filter((match) => match !== null);
  // A negation may belong to a light word.
  const omissible = NEGATION.test(question) ? [] : words.filter((word) => !isModifier(word));
  return [
    ...SYNONYM_PATTERNS.flatMap(([text, pattern]) =>
      [...question.matchAll(pattern)].map((match) => replacing(match, text)),
    ),
    ...words.filter(isModifier).map((word) => replacing(word, '')),
    ...asides.map((aside) => replacing(aside, '')),
    ...omissible.filter(isLight).map((word) => ({ ...replacing(word, ''), needs: 'topic' as const })),
    ...omissible
      .filter((word) => !isLight(word) && isIncidental(word))
      .map((word) => ({ ...replacing(word, ''), needs: 'topic and name' as const })),
  ];
}

/** The sets of changes that do not overlap, smallest first. */
function* subsetsOf(changes: readonly Change[]): Generator<readonly Change[]> {
  function* extend(chosen: readonly Change[], from: number, size: number): Generator<readonly Change[]> {
    if (chosen.length === size) {
      yield chosen;
      return;
    }
    for (const [at, change] of changes.entries()) {
      const isApart = chosen.every(({ start, end }) => end <= change.start || start >= change.end);
      if (at >= from && isApart) yield* extend([...chosen, change], at + 1, size);
    }
  }
  for (let size = 1; size <= LIMITS.rewordedPhrasesMax; size += 1) yield* extend([], 0, size);
}

/** Whether the sentence asks for something other than the general state, which almost any words about a name do. */
function hasTopic({ graph, intent }: PlanReading, sentence: string): boolean {
  if (intent === undefined)
    return stepOf(graph, 'scatter')?.questions.join() !== 'health' || /\bundervoltage\b/.test(sentence);
  const said = ` ${keyOf(sentence)} `;
  return (intent.frame?.nouns ?? [])
    .flatMap((list) => phrases(list.replaceAll('=', '')).map(keyOf))
    .some((key) => said.includes(` ${key} `) && (!GENERAL_KEYS.has(key) || /^(?:wher|which |what )/.test(key)));
}
