/** From a sentence to a plan, a question back, or a refusal (docs/internals/sentences.md). Pure, and the same on every node. */
import type { Verbs } from '#agent/features/work/workflows/public/plans/verbs.ts';
import { applyCorrection, correctionIn } from './correction.ts';
import { COURTESY_WORDS, POLITE_WORDS, removeCourtesy, type Utterance } from './courtesy.ts';
import { type CompiledFrame, FILLER_KEYS, stemOf, wordsOfFrame } from './frame-words.ts';
import type { Lexicon } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { beginsOrder } from './machine-stages.ts';
import { ORDER_WORDS } from './parse-order.ts';
import { parseSentence, SCHEDULE_WORDS } from './parse-sentence.ts';
import { TIME_WORDS } from './parse-time.ts';
import {
  applyEdits,
  ask,
  attempt,
  changesSomething,
  type Edit,
  ParseError,
  planId,
  type PlanReading,
  type Reading,
  type Rejection,
} from './reading.ts';
import { type Dictionary, suggest, type Suggestion } from './spelling.ts';
import { labelOf, literalsOf } from './template.ts';
import { RANGE_WORDS } from './time-range.ts';
import { NUMBER_WORDS, textOf, tokenize, type Word } from './tokenize.ts';
import { type Declared, Vocabularies } from './vocabularies.ts';
import { CLASSED_WORDS } from './word-classes.ts';

const frameWords = new WeakMap<
  readonly CompiledFrame[],
  { readonly words: ReadonlySet<string>; readonly stems: ReadonlySet<string> }
>();
const dictionaries = new WeakMap<Verbs, ReadonlySet<string>>();

const DEFINITION = /^what (is an? \S+|does \S+ mean)$/;

interface Typo extends Suggestion {
  readonly word: Word;
}

type Parse = (sentence: string) => Reading;

const NOTHING_DECLARED: Declared = { frames: [], intents: [], names: new Map(), now: 0 };

/**
 * Parses a sentence into a plan or a rejection, trying corrections and typos. `previous` is the earlier sentence, which
 * this sentence may correct.
 */
export function readSentence(
  sentence: string,
  lexicon: Lexicon,
  declared = NOTHING_DECLARED,
  previous?: string,
): Reading {
  const parse: Parse = (text) => readExactly(text, lexicon, { ...declared, loading: undefined });
  const exact = readExactly(sentence, lexicon, declared);
  const correction = correctionIn(sentence, previous);
  const isOwnPlan =
    exact.kind === 'graph' && (previous === undefined || correction?.earlier !== previous || changesSomething(exact));
  const amended = isOwnPlan || correction === undefined ? undefined : applyCorrection(correction, parse);
  if (amended !== undefined || exact.kind === 'graph') return amended ?? exact;
  if (exact.nodeSet !== undefined) return exact;
  if (exact.isNotAnOrder === true) return withChoices(exact, sentence, [], parse);
  const { unknown, typos } = spellingOf(sentence, lexicon, declared);
  return (
    corrected(sentence, typos, parse) ??
    withChoices(declared.frames.length === 0 ? exact : blaming(exact, unknown, declared), sentence, typos, parse)
  );
}

export function hasUnknownWord(sentence: string, lexicon: Lexicon, declared: Declared): boolean {
  return unknownWordsOf(sentence, lexicon, declared).unknown.length > 0;
}

/**
 * Rewrites a rejection's message to name the word that is really unknown. A word that a feature declares, such as a
 * service's name, is not why the sentence failed.
 */
function blaming(rejection: Rejection, [word]: readonly Word[], { frames }: Declared): Rejection {
  const verb = /^"([^"]+)" changes something, and no sentence does that/.exec(rejection.message)?.[1];
  const examples = new Set(
    frames.filter(({ verbs }) => verbs.has(verb ?? '')).map(({ frame }) => labelOf(frame.examples[0])),
  );
  if (verb !== undefined && examples.size > 0) {
    const shown = [...examples]
      .toSorted((a, b) => Number(b.startsWith(verb)) - Number(a.startsWith(verb)) || a.length - b.length)
      .slice(0, LIMITS.choicesMax);
    const reason = word === undefined ? 'no order has all of these words' : `"${word.raw}" has no meaning here`;
    return {
      ...rejection,
      message: `"${verb}" changes something, but ${reason}. Orders with this verb include ${shown.map((one) => `"${one}"`).join(', ')}`,
    };
  }
  if (rejection.kind !== 'unknown' || !rejection.message.endsWith('has no meaning here')) return rejection;
  return {
    ...rejection,
    message: word === undefined ? 'no question or order has all of these words' : `"${word.raw}" has no meaning here`,
  };
}

/** Returns the combinations of spelling corrections, each with one edit for each typo, up to the limit. */
function combinations(typos: readonly Typo[], list: 'words' | 'likely'): readonly (readonly Edit[])[] {
  const all = typos.reduce<readonly (readonly Edit[])[]>(
    (sets, typo) => sets.flatMap((set) => typo[list].map((text) => [...set, { ...typo.word, text }])),
    [[]],
  );
  return typos.length === 0 ? [] : all.slice(0, LIMITS.correctionsMax);
}

/**
 * Returns the plan of the sentence with its typos corrected, if all likely corrections that parse give the same plan. A
 * change is never planned from a guess: only its polite words may be misspelt.
 */
function corrected(sentence: string, typos: readonly Typo[], parse: Parse): PlanReading | undefined {
  const plans = combinations(typos, 'likely').flatMap((edits) => {
    const reading = parse(applyEdits(sentence, edits));
    return reading.kind === 'graph' ? [{ edits, reading }] : [];
  });
  const [first] = plans;
  if (first === undefined || new Set(plans.map(({ reading }) => planId(reading))).size > 1) return undefined;
  if (changesSomething(first.reading) && !first.edits.every(({ text }) => COURTESY_WORDS.has(text))) return undefined;
  return {
    ...first.reading,
    corrections: first.edits.map(({ start, end, text }) => [sentence.slice(start, end), text]),
  };
}

/** Returns the rejection with the choices to offer: only sentences that have a plan, and each plan once. */
function withChoices(rejection: Rejection, sentence: string, typos: readonly Typo[], parse: Parse): Rejection {
  const respelt = combinations(typos, 'words').map((edits) => applyEdits(sentence, edits));
  const choices = new Map<string, string>();
  for (const candidate of [...respelt, ...rejection.choices]) {
    const reading = choices.size < LIMITS.choicesMax ? parse(candidate) : undefined;
    if (reading?.kind === 'graph' && !choices.has(planId(reading))) choices.set(planId(reading), candidate);
  }
  const result = { ...rejection, choices: [...choices.values()] };
  const [typo] = typos;
  if (typo === undefined) return result;
  const unknown = `"${typo.word.raw}" has no meaning here`;
  if (choices.size > 0) return rejection.kind === 'refused' ? { ...result, kind: 'unknown', message: unknown } : result;
  const [likely] = typo.likely;
  return rejection.message === unknown && likely !== undefined
    ? { ...result, message: `${unknown}; did you mean "${likely}"?` }
    : result;
}

/** Splits a sentence into words and removes its polite phrases. Returns undefined if the sentence cannot be split. */
export function utteranceOf(sentence: string, lexicon: Lexicon): Utterance | undefined {
  try {
    return removeCourtesy(wordsOf(sentence, lexicon), lexicon.isName);
  } catch (error) {
    if (error instanceof ParseError) return undefined;
    throw error;
  }
}

/**
 * Whether a language model may propose a plan: only if the sentence failed because of unknown words, and has no verb of
 * change and no order.
 */
export function mayBeProposed(sentence: string, reading: Reading, lexicon: Lexicon): boolean {
  const words = utteranceOf(sentence, lexicon)?.words;
  if (reading.kind !== 'unknown' || reading.choices.length > 0 || words === undefined) return false;
  return words.every(({ text }, at) => lexicon.get(text)?.kind !== 'change' && !beginsOrder(words.slice(at), lexicon));
}

function wordsOf(sentence: string, lexicon: Lexicon): readonly Word[] {
  if (sentence.length > LIMITS.charactersMax || sentence.trim().split(/[\s,;?]+/).length > LIMITS.wordsMax)
    ask(`a sentence has at most ${String(LIMITS.wordsMax)} words.`);
  const words = tokenize(sentence, lexicon.isName);
  return words.length > 2 * LIMITS.wordsMax ? ask(`a sentence has at most ${String(LIMITS.wordsMax)} words.`) : words;
}

export function readExactly(sentence: string, lexicon: Lexicon, declared = NOTHING_DECLARED): Reading {
  const plan = attempt(() => {
    const utterance = removeCourtesy(wordsOf(sentence, lexicon), lexicon.isName);
    if (DEFINITION.test(textOf(utterance.words)))
      throw new ParseError('unknown', 'sentences do not explain terms. `robonet help` lists the commands');
    return parseSentence(utterance, new Vocabularies(sentence, lexicon, declared));
  });
  if (!(plan instanceof ParseError)) return plan;
  const { kind, message, edits, isNotAnOrder, nodeSet } = plan;
  return {
    kind,
    message,
    isNotAnOrder,
    choices: edits.map((edit) => applyEdits(sentence, [edit]).trim()),
    ...(nodeSet && { nodeSet }),
  };
}

function unknownWordsOf(
  sentence: string,
  lexicon: Lexicon,
  { frames, intents, names }: Declared,
): { readonly unknown: readonly Word[]; readonly dictionary: Dictionary } {
  const builtIn = dictionaries.get(lexicon.verbs) ?? dictionaryOf(lexicon);
  dictionaries.set(lexicon.verbs, builtIn);
  const declared = intents.flatMap(({ templates, lists }) => [
    ...templates.flatMap(literalsOf),
    ...Object.values(lists).flat(),
  ]);
  const framed = frameWords.get(frames) ?? wordsOfFrames(frames);
  frameWords.set(frames, framed);
  const meshWords = new Set([...lexicon.words('mesh'), ...declared]);
  const live = new Set([...meshWords, ...[...names.values()].flat()]);
  const aliases = new Set([...names].flatMap(([type, list]) => list.flatMap((name) => type.aliases?.(name) ?? [])));
  const dictionary: Dictionary = {
    has: (word) => builtIn.has(word) || live.has(word) || aliases.has(word) || framed.words.has(word),
    words: () => [...builtIn, ...live, ...framed.words],
    // The frames have so many words that two slips would reach one from most other words.
    allowsTwoSlips: (word) =>
      !framed.words.has(word) || meshWords.has(word) || (lexicon.get(word)?.kind ?? 'change') !== 'change',
  };
  const unknown = (utteranceOf(sentence, lexicon)?.words ?? []).filter(
    ({ text }) =>
      !dictionary.has(text) &&
      lexicon.get(text) === undefined &&
      !FILLER_KEYS.question.has(stemOf(text)) &&
      !framed.stems.has(stemOf(text)),
  );
  return { unknown, dictionary };
}

function spellingOf(
  sentence: string,
  lexicon: Lexicon,
  declared: Declared,
): { readonly unknown: readonly Word[]; readonly typos: readonly Typo[] } {
  const { unknown, dictionary } = unknownWordsOf(sentence, lexicon, declared);
  const typos = (unknown.length > LIMITS.typosMax ? [] : unknown).flatMap((word) => {
    const suggestion = CLASSED_WORDS.has(word.text) ? undefined : suggest(word.text, dictionary, lexicon);
    return suggestion === undefined ? [] : [{ word, ...suggestion }];
  });
  return { unknown: unknown.filter(({ text }) => !/^\d/.test(text)), typos };
}

function wordsOfFrames(frames: readonly CompiledFrame[]): {
  readonly words: ReadonlySet<string>;
  readonly stems: ReadonlySet<string>;
} {
  const words = frames.flatMap(({ frame }) => wordsOfFrame(frame));
  const plurals = frames.flatMap(({ frame }) => frame.examples.join(' ').match(/\b[a-z]{4,}s\b/g) ?? []);
  return { words: new Set([...words, ...plurals]), stems: new Set(words.map(stemOf)) };
}

function dictionaryOf(lexicon: Lexicon): ReadonlySet<string> {
  const words = lexicon.words('built-in');
  const plurals = words
    .filter((word) => word.length > 2 && !word.endsWith('s') && lexicon.get(word)?.kind === 'topic')
    .map((word) => `${word}s`);
  return new Set([
    ...words,
    ...plurals,
    ...POLITE_WORDS,
    ...ORDER_WORDS,
    ...TIME_WORDS,
    ...RANGE_WORDS,
    ...SCHEDULE_WORDS,
    ...NUMBER_WORDS,
    'unless',
    'rebooted',
    'restarted',
  ]);
}
