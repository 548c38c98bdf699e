/** From a sentence to a plan, a question back, or a refusal (docs/internals/sentences.md). Pure, and the same on every node. */
import { type Graph, graphId, stepOf } from '#agent/features/plans/graph.ts';
import { planFault } from '#agent/features/plans/type-check.ts';
import type { Verbs } from '#agent/features/plans/verbs.ts';
import { COURTESY_WORDS, POLITE_WORDS, removeCourtesy, type Utterance } from './courtesy.ts';
import { type LoadedIntent, matchIntent } from './intents.ts';
import type { Lexicon } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { beginsOrder } from './parse-clauses.ts';
import { ORDER_WORDS } from './parse-order.ts';
import { parseSentence, SCHEDULE_WORDS } from './parse-schedule.ts';
import { TIME_WORDS } from './parse-time.ts';
import { applyEdits, ask, type Edit, ParseError, type PlanReading, type Reading, type Rejection } from './reading.ts';
import { type Dictionary, suggest, type Suggestion } from './spelling.ts';
import { literalsOf } from './template.ts';
import { NUMBER_WORDS, tokenize, type Word } from './tokenize.ts';

const dictionaries = new WeakMap<Verbs, ReadonlySet<string>>();

interface Typo extends Suggestion {
  readonly word: Word;
}

type Parse = (sentence: string) => Reading;

export function readSentence(sentence: string, lexicon: Lexicon, intents: readonly LoadedIntent[] = []): Reading {
  const parse: Parse = (text) => readExactly(text, lexicon, intents);
  const exact = parse(sentence);
  if (exact.kind === 'graph') return exact;
  const typos = exact.isNotAnOrder === true ? [] : typosIn(sentence, lexicon, intents);
  return corrected(sentence, typos, parse) ?? withChoices(exact, sentence, typos, parse);
}

/** One edit for each typo, in every combination. */
function combinations(typos: readonly Typo[], list: 'words' | 'likely'): readonly (readonly Edit[])[] {
  const all = typos.reduce<readonly (readonly Edit[])[]>(
    (sets, typo) => sets.flatMap((set) => typo[list].map((text) => [...set, { ...typo.word, text }])),
    [[]],
  );
  return typos.length === 0 ? [] : all.slice(0, LIMITS.correctionsMax);
}

/** The plan, if all likely corrections that parse agree on it. A change is never planned from a guess: only its courtesy words may be misspelt. */
function corrected(sentence: string, typos: readonly Typo[], parse: Parse): PlanReading | undefined {
  const plans = combinations(typos, 'likely').flatMap((edits) => {
    const reading = parse(applyEdits(sentence, edits));
    return reading.kind === 'graph' ? [{ edits, reading }] : [];
  });
  const [first] = plans;
  if (first === undefined || new Set(plans.map(({ reading }) => graphId(reading.graph))).size > 1) return undefined;
  if (changesSomething(first.reading) && !first.edits.every(({ text }) => COURTESY_WORDS.has(text))) return undefined;
  return { ...first.reading, corrections: first.edits.map(({ start, end, text }) => [sentence.slice(start, end), text]) };
}

/** Offers only sentences that have a plan, and each plan once. */
function withChoices(rejection: Rejection, sentence: string, typos: readonly Typo[], parse: Parse): Rejection {
  const respelt = combinations(typos, 'words').map((edits) => applyEdits(sentence, edits));
  const choices = new Map<string, string>();
  for (const candidate of [...respelt, ...rejection.choices]) {
    const reading = choices.size < LIMITS.choicesMax ? parse(candidate) : undefined;
    if (reading?.kind === 'graph' && !choices.has(graphId(reading.graph))) choices.set(graphId(reading.graph), candidate);
  }
  const result = { ...rejection, choices: [...choices.values()] };
  const [typo] = typos;
  if (typo === undefined) return result;
  const unknown = `"${typo.word.raw}" has no meaning here`;
  if (choices.size > 0) return rejection.kind === 'refused' ? { ...result, kind: 'unknown', message: unknown } : result;
  return rejection.message === unknown ? { ...result, message: `${unknown}; did you mean "${typo.words[0] ?? ''}"?` } : result;
}

export function changesSomething({ graph, intent }: PlanReading): boolean {
  return stepOf(graph, 'act') !== undefined || intent?.isReadOnly === false;
}

/** Undefined if the sentence cannot be split into words. */
export function utteranceOf(sentence: string, lexicon: Lexicon): Utterance | undefined {
  try {
    return removeCourtesy(wordsOf(sentence, lexicon), lexicon.isName);
  } catch (error) {
    if (error instanceof ParseError) return undefined;
    throw error;
  }
}

/** A language model may try only where unknown words are in the way, and no verb of change or order is present. */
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

function readExactly(sentence: string, lexicon: Lexicon, intents: readonly LoadedIntent[]): Reading {
  const attempt = (parse: (utterance: Utterance) => PlanReading | undefined): Reading | undefined => {
    try {
      return parse(removeCourtesy(wordsOf(sentence, lexicon), lexicon.isName));
    } catch (error) {
      if (!(error instanceof ParseError)) throw error;
      const { kind, message, edits, isNotAnOrder } = error;
      return { kind, message, isNotAnOrder, choices: edits.map((edit) => applyEdits(sentence, [edit]).trim()) };
    }
  };
  const own = attempt((utterance) => ({ kind: 'graph', graph: checked(parseSentence(utterance, lexicon), lexicon) })) ?? ask('');
  // Features cannot change what a sentence of the grammar means, except that they know their own services better than systemd does.
  if (intents.length === 0 || (own.kind === 'graph' && stepOf(own.graph, 'scatter')?.questions.includes('services') !== true)) return own;
  return attempt((utterance) => matchIntent(utterance, sentence, intents, lexicon)) ?? own;
}

function checked(graph: Graph, lexicon: Lexicon): Graph {
  const fault = planFault(graph, lexicon.verbs);
  return fault === undefined ? graph : ask(fault);
}

function typosIn(sentence: string, lexicon: Lexicon, intents: readonly LoadedIntent[]): readonly Typo[] {
  const builtIn = dictionaries.get(lexicon.verbs) ?? dictionaryOf(lexicon);
  dictionaries.set(lexicon.verbs, builtIn);
  const declared = intents.flatMap(({ templates, lists }) => [...templates.flatMap(literalsOf), ...Object.values(lists).flat()]);
  const own = new Set([...lexicon.words('mesh'), ...declared].filter((word) => !builtIn.has(word)));
  const dictionary: Dictionary = { has: (word) => builtIn.has(word) || own.has(word), words: () => [...builtIn, ...own] };
  const unknown = (utteranceOf(sentence, lexicon)?.words ?? []).filter(({ text }) => !dictionary.has(text) && lexicon.get(text) === undefined);
  return (unknown.length > LIMITS.typosMax ? [] : unknown).flatMap((word) => {
    const suggestion = suggest(word.text, dictionary, lexicon);
    return suggestion === undefined ? [] : [{ word, ...suggestion }];
  });
}

function dictionaryOf(lexicon: Lexicon): ReadonlySet<string> {
  const words = lexicon.words('built-in');
  const plurals = words.filter((word) => word.length > 2 && !word.endsWith('s') && lexicon.get(word)?.kind === 'topic').map((word) => `${word}s`);
  return new Set([...words, ...plurals, ...POLITE_WORDS, ...ORDER_WORDS, ...TIME_WORDS, ...SCHEDULE_WORDS, ...NUMBER_WORDS, 'unless', 'rebooted', 'restarted']);
}
