/** From a sentence to a plan, a question back, or a refusal (docs/internals/sentences.md). Pure, and the same on every node. */
import { conditionsOf, type Graph, stepOf, stepsOf } from '#agent/features/plans/graph.ts';
import { planFault } from '#agent/features/plans/type-check.ts';
import type { Verbs } from '#agent/features/plans/verbs.ts';
import { applyCorrection, correctionIn } from './correction.ts';
import { COURTESY_WORDS, POLITE_WORDS, removeCourtesy, type Utterance } from './courtesy.ts';
import { type Said, saidOf } from './fill-frame.ts';
import { type CompiledFrame, FILLER_KEYS, type Names, stemOf, wordsOfFrame } from './frame-words.ts';
import { askForSlot, isSpecific, type Match, matchesOf, planOfMatches, wordingOf } from './frames.ts';
import { type LoadedIntent, matchIntent } from './intents.ts';
import type { Lexicon } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { beginsOrder } from './parse-clauses.ts';
import { ORDER_WORDS } from './parse-order.ts';
import { parseSentence, SCHEDULE_WORDS } from './parse-schedule.ts';
import { TIME_WORDS } from './parse-time.ts';
import { applyEdits, ask, changesSomething, type Edit, ParseError, planId, type PlanReading, type Reading, type Rejection } from './reading.ts';
import { type Dictionary, suggest, type Suggestion } from './spelling.ts';
import { literalsOf } from './template.ts';
import { RANGE_WORDS } from './time-range.ts';
import { NUMBER_WORDS, textOf, tokenize, type Word } from './tokenize.ts';

const frameWords = new WeakMap<readonly CompiledFrame[], { readonly words: ReadonlySet<string>; readonly stems: ReadonlySet<string> }>();
const dictionaries = new WeakMap<Verbs, ReadonlySet<string>>();

const DEFINITION = /^what (is an? \S+|does \S+ mean)$/;

interface Typo extends Suggestion {
  readonly word: Word;
}

type Parse = (sentence: string) => Reading;

/** What the features add to the words of the machine queries. */
export interface Declared {
  readonly frames: readonly CompiledFrame[];
  readonly intents: readonly LoadedIntent[];
  readonly names: Names;
  readonly now: number;
  /** Saves analysing this sentence again. */
  readonly analysis?: Analysis;
}

const NOTHING_DECLARED: Declared = { frames: [], intents: [], names: new Map(), now: 0 };

/** `previous` is the sentence that this one may correct. */
export function readSentence(sentence: string, lexicon: Lexicon, declared = NOTHING_DECLARED, previous?: string): Reading {
  const parse: Parse = (text) => readExactly(text, lexicon, declared);
  const exact = parse(sentence);
  const correction = correctionIn(sentence, previous);
  const isOwnPlan = exact.kind === 'graph' && (previous === undefined || correction?.earlier !== previous || changesSomething(exact));
  const amended = isOwnPlan || correction === undefined ? undefined : applyCorrection(correction, parse);
  if (amended !== undefined || exact.kind === 'graph') return amended ?? exact;
  if (exact.isNotAnOrder === true) return withChoices(exact, sentence, [], parse);
  const { unknown, typos } = spellingOf(sentence, lexicon, declared);
  return corrected(sentence, typos, parse) ?? withChoices(declared.frames.length === 0 ? exact : blaming(exact, unknown), sentence, typos, parse);
}

export function hasUnknownWord(sentence: string, lexicon: Lexicon, declared: Declared): boolean {
  return unknownWordsOf(sentence, lexicon, declared).unknown.length > 0;
}

/** A word that only the features know, such as the name of a service, is not why the sentence failed. */
function blaming(rejection: Rejection, [word]: readonly Word[]): Rejection {
  if (rejection.kind !== 'unknown' || !rejection.message.endsWith('has no meaning here')) return rejection;
  return { ...rejection, message: word === undefined ? 'no question or order has all of these words' : `"${word.raw}" has no meaning here` };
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
  if (first === undefined || new Set(plans.map(({ reading }) => planId(reading))).size > 1) return undefined;
  if (changesSomething(first.reading) && !first.edits.every(({ text }) => COURTESY_WORDS.has(text))) return undefined;
  return { ...first.reading, corrections: first.edits.map(({ start, end, text }) => [sentence.slice(start, end), text]) };
}

/** Offers only sentences that have a plan, and each plan once. */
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
  return rejection.message === unknown ? { ...result, message: `${unknown}; did you mean "${typo.words[0] ?? ''}"?` } : result;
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

/** The systemd services and logging programs that a plan names. */
function programsIn(graph: Graph): readonly string[] {
  return [
    ...stepsOf(graph, 'act').flatMap(({ action, words }) => (action === 'restart-service' ? words : [])),
    ...conditionsOf(graph).flatMap(({ match = {} }) => match['service'] ?? match['program'] ?? []),
  ];
}

/** Whether a word of this plan could be the name of something in the mesh instead. */
export function mayHideName(sentence: string, graph: Graph): boolean {
  return programsIn(graph).length > 0 || (stepOf(graph, 'act')?.action === 'reboot' && /\b(restart|bounce)\b/i.test(sentence));
}

/** What is known of a sentence before any frame or name. */
export interface Analysis {
  readonly sentence: string;
  /** Undefined if it cannot be split into words. */
  readonly said: Said | undefined;
  /** As a query or an action on machines. */
  readonly own: Reading;
}

export function analyse(sentence: string, lexicon: Lexicon, now: number): Analysis {
  let said: Said | undefined;
  const own = attempt(sentence, (): PlanReading => {
    const utterance = removeCourtesy(wordsOf(sentence, lexicon), lexicon.isName);
    if (DEFINITION.test(textOf(utterance.words))) throw new ParseError('unknown', 'sentences do not explain terms. `robonet help` lists the commands');
    said = saidOf(sentence, utterance, lexicon, now);
    return { kind: 'graph', graph: checked(parseSentence(utterance, lexicon), lexicon) };
  });
  return { sentence, said, own };
}

export function readExactly(sentence: string, lexicon: Lexicon, declared = NOTHING_DECLARED): Reading {
  const { frames, intents, now, analysis } = declared;
  const { said, own } = analysis?.sentence === sentence ? analysis : analyse(sentence, lexicon, now);
  if (said === undefined || frames.length + intents.length === 0) return own;
  return attempt(sentence, () => readDeclared(said, own, declared)) ?? own;
}

function attempt<Result>(sentence: string, parse: () => Result): Result | Rejection {
  try {
    return parse();
  } catch (error) {
    if (!(error instanceof ParseError)) throw error;
    const { kind, message, edits, isNotAnOrder } = error;
    return { kind, message, isNotAnOrder, choices: edits.map((edit) => applyEdits(sentence, [edit]).trim()) };
  }
}

/** Undefined if the reading of the machine queries stands. */
function readDeclared(said: Said, own: Reading, { frames, intents, names }: Declared): PlanReading | undefined {
  const { sentence, utterance, lexicon } = said;
  const matches = matchesOf(said, frames, { names });
  if (own.kind !== 'graph') {
    const plan = matchIntent(utterance, sentence, intents, lexicon) ?? planOfMatches(matches, said);
    if (plan === undefined && own.isNotAnOrder !== true && !(own.kind === 'unclear' && own.choices.length > 0)) askForSlot(said, frames, names);
    return plan;
  }
  const whole = { start: 0, end: sentence.length };
  const isScheduled = (stepOf(own.graph, 'schedule') ?? stepOf(own.graph, 'wait')) !== undefined;
  const hasTime = stepOf(own.graph, 'scatter')?.questions.includes('logs') === true || conditionsOf(own.graph).some(({ column }) => column === 'uptime');
  // "Release nas" does not ask for its release.
  const isOfSameMood = ({ compiled: { verbs, frame } }: Match): boolean =>
    verbs.size > 0 === changesSomething(own) || (frame.precedes === true && verbs.has(utterance.words[0]?.text ?? ''));
  const specific = matches.filter((match) => !isScheduled && isSpecific(match, said, names, hasTime) && isOfSameMood(match));
  const [first] = specific;
  const [node] = stepOf(own.graph, 'query')?.on ?? [];
  if (first !== undefined && node !== undefined && stepOf(own.graph, 'act')?.action === 'reboot')
    ask(`${node} is a node, and also runs on the mesh.`, whole, `reboot ${node}`, wordingOf(first.compiled, first.fills));
  const isAboutUnits = stepOf(own.graph, 'scatter')?.questions.includes('services') === true;
  const plan = planOfMatches(specific, said) ?? (isAboutUnits ? matchIntent(utterance, sentence, intents, lexicon) : undefined);
  const program = programsIn(own.graph).find((word) => [...names].some(([type, list]) => type.isProgram === true && list.includes(word)));
  if (plan !== undefined || program === undefined) return plan;
  return changesSomething(own)
    ? ask(`${program} runs on the mesh, so a sentence restarts all its replicas, now.`, whole, `restart ${program}`)
    : ask(`${program} runs on the mesh, not under systemd.`, whole, `status of ${program}`, `logs of ${program}`);
}

function checked(graph: Graph, lexicon: Lexicon): Graph {
  const fault = planFault(graph, lexicon.verbs);
  return fault === undefined ? graph : ask(fault);
}

function unknownWordsOf(
  sentence: string,
  lexicon: Lexicon,
  { frames, intents, names }: Declared,
): { readonly unknown: readonly Word[]; readonly dictionary: Dictionary } {
  const builtIn = dictionaries.get(lexicon.verbs) ?? dictionaryOf(lexicon);
  dictionaries.set(lexicon.verbs, builtIn);
  const declared = intents.flatMap(({ templates, lists }) => [...templates.flatMap(literalsOf), ...Object.values(lists).flat()]);
  const framed = frameWords.get(frames) ?? wordsOfFrames(frames);
  frameWords.set(frames, framed);
  const meshWords = new Set([...lexicon.words('mesh'), ...declared]);
  const live = new Set([...meshWords, ...[...names.values()].flat()]);
  const aliases = new Set([...names].flatMap(([type, list]) => list.flatMap((name) => type.aliases?.(name) ?? [])));
  const dictionary: Dictionary = {
    has: (word) => builtIn.has(word) || live.has(word) || aliases.has(word) || framed.words.has(word),
    words: () => [...builtIn, ...live, ...framed.words],
    // The frames have so many words that two slips would reach one from most other words.
    allowsTwoSlips: (word) => !framed.words.has(word) || meshWords.has(word) || (lexicon.get(word)?.kind ?? 'change') !== 'change',
  };
  const unknown = (utteranceOf(sentence, lexicon)?.words ?? []).filter(
    ({ text }) => !dictionary.has(text) && lexicon.get(text) === undefined && !FILLER_KEYS.question.has(stemOf(text)) && !framed.stems.has(stemOf(text)),
  );
  return { unknown, dictionary };
}

function spellingOf(sentence: string, lexicon: Lexicon, declared: Declared): { readonly unknown: readonly Word[]; readonly typos: readonly Typo[] } {
  const { unknown, dictionary } = unknownWordsOf(sentence, lexicon, declared);
  const typos = (unknown.length > LIMITS.typosMax ? [] : unknown).flatMap((word) => {
    const suggestion = suggest(word.text, dictionary, lexicon);
    return suggestion === undefined ? [] : [{ word, ...suggestion }];
  });
  return { unknown: unknown.filter(({ text }) => !/^\d/.test(text)), typos };
}

function wordsOfFrames(frames: readonly CompiledFrame[]): { readonly words: ReadonlySet<string>; readonly stems: ReadonlySet<string> } {
  const words = frames.flatMap(({ frame }) => wordsOfFrame(frame));
  const plurals = frames.flatMap(({ frame }) => frame.examples.join(' ').match(/\b[a-z]{4,}s\b/g) ?? []);
  return { words: new Set([...words, ...plurals]), stems: new Set(words.map(stemOf)) };
}

function dictionaryOf(lexicon: Lexicon): ReadonlySet<string> {
  const words = lexicon.words('built-in');
  const plurals = words.filter((word) => word.length > 2 && !word.endsWith('s') && lexicon.get(word)?.kind === 'topic').map((word) => `${word}s`);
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
