/**
 * Assigns every word of a sentence to a verb, noun or slot of one frame (a sentence pattern that a feature declares),
 * in any order. Pure.
 */
import type { NameType, TimeRange } from '#agent/platform/contract/vocabulary.ts';
import type { Utterance } from './courtesy.ts';
import {
  ARTICLE,
  type CompiledFrame,
  type CompiledSlot,
  FILLER_KEYS,
  GENERAL_KEYS,
  isNameType,
  keyOf,
  type Names,
  stemOf,
} from './frame-words.ts';
import { NOT_A_VALUE, spokenForm } from './intents.ts';
import type { Lexicon } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import type { Span } from './reading.ts';
import { durationOf, momentOf, rangeOf } from './time-range.ts';
import { textOf } from './tokenize.ts';

/** An n-gram: consecutive words of the sentence. `next` is the position of the word after them. */
interface Gram {
  readonly text: string;
  /**
   * The stems of the words, joined by spaces. `exact` is the unstemmed text after `=`, which matches nouns that are
   * declared with `=`.
   */
  readonly key: string;
  readonly exact: string;
  readonly typed: string;
  readonly start: number;
  readonly next: number;
  readonly followsComma: boolean;
  /**
   * The time range that the words name. This field and the three below are caches, filled when a frame first needs
   * them.
   */
  range?: readonly [TimeRange | undefined];
  moment?: readonly [number | undefined];
  nodes?: readonly string[];
  forms?: readonly string[];
}

export interface Said {
  readonly sentence: string;
  /** The part of the sentence that a choice replaces. */
  readonly span: Span;
  readonly utterance: Utterance;
  readonly lexicon: Lexicon;
  readonly now: number;
  /** For each word position, the phrases that begin there, shortest first. Articles are left out. */
  readonly grams: readonly (readonly Gram[])[];
  readonly keys: ReadonlySet<string>;
}

export interface Fill {
  readonly slot: CompiledSlot;
  /**
   * The slot's values: several if the words are ambiguous or the slot takes several, and none if the names are not
   * loaded yet.
   */
  readonly values: readonly unknown[];
  readonly typed: string;
  readonly start?: number;
  readonly isListed?: boolean;
}

export interface Filling {
  /** How well the frame fits: higher if more of the sentence matches the frame's own verbs, nouns and slots. */
  readonly score: number;
  readonly fills: readonly Fill[];
  /** The positions of the words that the frame has no use for. */
  readonly omitted: readonly number[];
}

interface Move {
  readonly next: number;
  readonly score: number;
  /** A bit mask of the frame's verb, nouns and slots that this move supplies. */
  readonly bits: number;
  readonly fill?: Fill;
  readonly isOmission?: true;
}

export interface FillOptions {
  readonly names: Names;
  /** Whether any few words may count as a name of a type whose names are not loaded. */
  readonly guessesNames?: boolean;
  readonly allowsMissingSlots?: boolean;
  /** For each word position, the cost of leaving the word out. A word without a cost must be assigned. */
  readonly omissionCosts?: readonly (number | undefined)[] | undefined;
  /**
   * The positions of the sentence's verbs of change. A question may contain such a verb only as a name, or inside a
   * longer phrase of its frame.
   */
  readonly changes?: readonly { readonly at: number; readonly next: number }[];
}

interface Search extends FillOptions, Candidate {
  readonly said: Said;
}

const SCORES = { phrase: 10, verb: 6, noun: 4, name: 5, slot: 3, generalNoun: 2, unlisted: 1 } as const;
/** The score for each unit of omission cost. It is so low that no other gain makes up for an omitted word. */
const OMISSION_SCORE = -100;
const PARTICLE = /^(back|down|off|on|up|out|again|offline|over)$/;
const UNLISTED = /^(published|exposed|installed|scheduled|defined|saved|pulled|downloaded)$/;
const LIGHT_VERB = /^(give|do|perform|run|force)$/;
/**
 * Matches two words that may be a name that the mesh spells as one word, such as "Pi-hole" and "Uptime Kuma", but not
 * "back up".
 */
const COMPOUND = /^(?:[a-z]{2,}-|[a-z]{4,} )[a-z]{3,}$/i;
const ASKS_WHETHER =
  /^(me|us|see|show|check|know|out|sure|look|tell|wonder|wondering|curious|idea|remember|ask|confirm|verify)$/;
const nounIndexes = new WeakMap<
  readonly CompiledFrame[],
  ReadonlyMap<string, readonly (readonly [string, ReadonlySet<string>])[]>
>();
const indexes = new WeakMap<readonly string[], ReadonlyMap<string, readonly string[]>>();

export function saidOf(sentence: string, span: Span, utterance: Utterance, lexicon: Lexicon, now: number): Said {
  const words = utterance.words.filter(({ text }) => !ARTICLE.test(text));
  const afterCommas = new Set(
    utterance.words.filter((_, at) => utterance.words[at - 1]?.text === ',').map(({ start }) => start),
  );
  const stems = words.map(({ text }) => stemOf(text));
  const grams = words.map(({ start }, at) =>
    words.slice(at, at + LIMITS.phraseWordsMax).map(({ end }, extra): Gram => {
      const next = at + extra + 1;
      const text = textOf(words.slice(at, next));
      return {
        text,
        exact: `=${text}`,
        key: stems.slice(at, next).join(' '),
        typed: sentence.slice(start, end),
        start,
        next,
        followsComma: afterCommas.has(start),
      };
    }),
  );
  return {
    sentence,
    span,
    utterance,
    lexicon,
    now,
    grams,
    keys: new Set(grams.flat().flatMap(({ key, exact }) => [key, exact])),
  };
}

/** A frame whose verb and nouns are in the sentence. */
export interface Candidate {
  readonly compiled: CompiledFrame;
  /** The position of the verb's second part: "roll web back", "give web a restart". */
  readonly secondPart: number | undefined;
}

/** Returns the frames' noun lists that contain a word of the sentence. */
function listsSaid(frames: readonly CompiledFrame[], { keys }: Said): ReadonlySet<ReadonlySet<string>> {
  const pairs = (): readonly (readonly [string, ReadonlySet<string>])[] =>
    frames.flatMap(({ nouns }) => nouns.flatMap((list) => [...list].map((key) => [key, list] as const)));
  const index = nounIndexes.get(frames) ?? Map.groupBy(pairs(), ([key]) => key);
  nounIndexes.set(frames, index);
  return new Set([...keys].flatMap((key) => index.get(key)?.map(([, list]) => list) ?? []));
}

export function candidatesOf(frames: readonly CompiledFrame[], said: Said): readonly Candidate[] {
  const { isWish, allowsGerund } = said.utterance;
  const saidLists = listsSaid(frames, said);
  const maySplit = said.grams.some(([gram], at) => (at === 0 ? LIGHT_VERB : PARTICLE).test(gram?.text ?? ''));
  const leading = said.grams.slice(0, 2).flat();
  return frames.flatMap((compiled) => {
    const { nouns, verbs } = compiled;
    if (!nouns.every((list) => saidLists.has(list))) return [];
    const hasVerb = verbs.size === 0 || isWish || allowsGerund || leading.some(({ text }) => verbs.has(text));
    return [...(hasVerb ? [undefined] : []), ...(maySplit ? secondPartsOf(verbs, said) : [])].map((secondPart) => ({
      compiled,
      secondPart,
    }));
  });
}

function secondPartsOf(verbs: ReadonlySet<string>, { grams, utterance }: Said): readonly number[] {
  const wordAt = (at: number): string => grams[at]?.[0]?.text ?? '';
  const first = wordAt(0);
  if (verbs.size === 0 || first !== utterance.words[0]?.text) return [];
  return [...grams.keys()].slice(1).filter((at) => {
    const word = wordAt(at);
    // In "turn debug on nas", "on" belongs to the node.
    if (PARTICLE.test(word))
      return verbs.has(`${first} ${word}`) && (word !== 'on' || /^(|on|for|again|now)$/.test(wordAt(at + 1)));
    // "Do my apps update" is a question.
    if (first === 'do' && at > 1 && !/^an?$/.test(utterance.words[1]?.text ?? '')) return false;
    // "Give an update on wiki" is a question.
    return LIGHT_VERB.test(first) && verbs.has(word) && `${first} ${word}` !== 'give update';
  });
}

/**
 * Returns the best assignment of the sentence's words to the frame that leaves no word over, or undefined if there is
 * none.
 */
export function fillFrame(search: Search): Filling | undefined {
  const { compiled, said, allowsMissingSlots } = search;
  const { nouns, slots, verbs } = compiled;
  const nounBits = (2 ** nouns.length - 1) << 1;
  const slotBit = (slot: CompiledSlot): number => 2 ** (1 + nouns.length + slots.indexOf(slot));
  const required = slots.filter(({ isRequired }) => isRequired === true && allowsMissingSlots !== true);
  // "I want 3 replicas of web" has lost its verb with the courtesy.
  const isVerbImplied = said.utterance.isWish && verbs.has('want') && /^(\d|one$)/.test(said.grams[0]?.[0]?.text ?? '');
  const wanted = required.reduce(
    (bits, slot) => bits | slotBit(slot),
    nounBits | (verbs.size > 0 && !isVerbImplied ? 1 : 0),
  );
  const moves: (readonly Move[] | undefined)[] = [];
  const best = new Map<number, Filling | undefined>();
  const from = (at: number, have: number): Filling | undefined => {
    if (at === said.grams.length) return (have & wanted) === wanted ? { score: 0, fills: [], omitted: [] } : undefined;
    const state = have * 256 + at;
    if (best.has(state)) return best.get(state);
    let result: Filling | undefined;
    moves[at] ??= movesAt(at, search, slotBit);
    for (const { next, score, bits, fill, isOmission = false } of moves[at]) {
      const isRepeat = (bits & have) === bits;
      if (fill !== undefined && isRepeat && (!takesSeveral(fill.slot) || fill.slot.isSingle === true)) continue;
      // Free text begins after everything else.
      if (fill?.slot.type === 'text' && ((have | bits) & wanted) !== wanted) continue;
      const rest = from(next, have | bits);
      const total = (rest?.score ?? 0) + (isRepeat && fill === undefined && !isOmission ? 0 : score);
      if (rest !== undefined && total > (result?.score ?? -Infinity))
        result = {
          score: total,
          fills: fill === undefined ? rest.fills : [fill, ...rest.fills],
          omitted: isOmission ? [at, ...rest.omitted] : rest.omitted,
        };
    }
    best.set(state, result);
    return result;
  };
  return from(0, 0);
}

export function takesSeveral({ type }: CompiledSlot): boolean {
  return type === 'nodes' || (typeof type === 'object' && 'choices' in type);
}

function movesAt(at: number, search: Search, slotBit: (slot: CompiledSlot) => number): readonly Move[] {
  const { compiled, said, secondPart, changes = [] } = search;
  const { verbs, nouns, also, slots } = compiled;
  if (secondPart !== undefined && (at === 0 || at === secondPart))
    return [{ next: at + 1, score: at === 0 ? SCORES.verb : 0, bits: 1 }];
  const fillers = FILLER_KEYS[verbs.size > 0 ? 'order' : 'question'];
  const moves: Move[] = [];
  for (const gram of said.grams[at] ?? []) {
    const { key, next } = gram;
    if (secondPart !== undefined && at < secondPart && next > secondPart) break;
    const isChange = verbs.size === 0 && changes.some((change) => at >= change.at && next <= change.next);
    if (isVerb(gram, at, compiled, said)) moves.push({ next, score: SCORES.verb, bits: 1 });
    const bits = isChange
      ? 0
      : nouns.reduce((all, list, index) => all | (list.has(key) || list.has(gram.exact) ? 2 << index : 0), 0);
    const nounScore = bits === 0 ? 0 : scoreOfNoun(key);
    if (bits !== 0) moves.push({ next, score: nounScore, bits });
    // In "cancel the queued jobs", "queued" is not the noun "queue".
    const isParticiple = verbs.size > 0 && /[^e]ed$/.test(gram.text);
    const isOwn =
      also.has(key) ||
      also.has(gram.exact) ||
      (!isParticiple && slots.some((slot) => isNameType(slot.type) && slot.words.has(key)));
    const isFree = bits === 0 && !isOwn && !FILLER_KEYS.question.has(key);
    for (const slot of slots) {
      const found =
        isChange && !isNameType(slot.type) ? undefined : valueAt(slot, gram, at, isFree && !isChange, said, search);
      // "Warnings" is both the noun of a log search and its level.
      const isBoth = typeof slot.type === 'object' && 'choices' in slot.type;
      if (found !== undefined)
        moves.push({
          next: found.next,
          score: found.score + (isBoth ? nounScore : 0),
          bits: slotBit(slot) | (isBoth ? bits : 0),
          fill: { slot, typed: gram.typed, start: gram.start, ...found },
        });
    }
    const isSkippable =
      isOwn || slots.some(({ markers }) => markers.has(key)) || (fillers.has(key) && !isMeant(gram, at, search));
    if (!isChange && isSkippable && !negatesValue(gram, said) && !contradictsRollback(gram, at, search))
      moves.push({ next, score: 0, bits: 0 });
  }
  const cost = search.omissionCosts?.[at];
  if (cost !== undefined) moves.push({ next: at + 1, score: cost * OMISSION_SCORE, bits: 0, isOmission: true });
  return moves;
}

/** Whether a function word asks for something that this frame does not give: the past, the future, a condition or who did it. */
function isMeant({ text, next }: Gram, at: number, { compiled, said }: Search): boolean {
  const before = said.grams[at - 1]?.[0]?.text;
  const after = said.grams[next]?.[0]?.text ?? '';
  if (/^(was|were)$/.test(text))
    return !/^(wondering|hoping|thinking)$/.test(after) && !compiled.slots.some(({ type }) => type === 'range');
  if (text === 'if' && before === undefined && said.lexicon.isName(after)) return true;
  if (/^(if|whether)$/.test(text))
    return before !== undefined && !ASKS_WHETHER.test(before) && !/^(it|they)$/.test(after);
  if (text === 'who')
    return /[^e]ed$|^(can|may|set|put)$/.test(after) && compiled.slots.some(({ type }) => isNameType(type));
  return text === 'will';
}

/**
 * Whether a negation applies to a name, place, time or word such as "installed", which no answer covers: "apps not on
 * nas". A yes-or-no answer does cover "is web not running?".
 */
function negatesValue({ text, next }: Gram, { grams, lexicon }: Said): boolean {
  const after = grams[next]?.[0]?.text ?? '';
  return (
    /^(not|no|without)$/.test(text) &&
    grams[next]?.[1]?.text !== 'in sync' &&
    (lexicon.isName(after) ||
      UNLISTED.test(after) ||
      /^(on|in|at|from|for|of|since|today|yesterday|last|this)$/.test(after))
  );
}

/**
 * Whether the words give a rollback an impossible target, as in "roll back to the new version". "Roll back the new
 * version" is fine: it names what is undone.
 */
function contradictsRollback(
  { text, next }: Gram,
  at: number,
  { compiled: { verbs }, said: { grams } }: Search,
): boolean {
  if (grams[at - 1]?.[0]?.text !== 'to' || !(verbs.has('roll back') || verbs.has('undo'))) return false;
  const isEarlier = grams.slice(next).some(([word]) => /^(good|working|worked|healthy|stable)$/.test(word?.text ?? ''));
  return /^(new|latest|recent|most recent|bad|broken|failed|faulty)\b/.test(text) && !isEarlier;
}

/**
 * Returns the score of a noun. A phrase scores more than a name plus a noun, so that "the last backup" is not read as
 * the workflow "backup".
 */
function scoreOfNoun(key: string): number {
  const words = key.split(' ');
  const isGeneral = GENERAL_KEYS.has(key) || words.every((word) => GENERAL_KEYS.has(word));
  return isGeneral ? SCORES.generalNoun : words.length > 1 ? SCORES.phrase : SCORES.noun;
}

/**
 * Whether these words are the frame's verb. The verb of an order comes first, or last after a bare name ("web
 * restart"). After "I need" or "I want" it may be inflected: "I need web restarted".
 */
function isVerb({ text, key, next }: Gram, at: number, { verbs }: CompiledFrame, { utterance, grams }: Said): boolean {
  if (verbs.size === 0) return false;
  const isLast = next === grams.length;
  if ((utterance.isWish && isLast && text.endsWith('ed')) || (utterance.allowsGerund && at === 0))
    return [...verbs].some((verb) => keyOf(verb) === key);
  const first = utterance.words[0]?.text ?? '';
  // In "next run of backup", courtesy has removed "next".
  if (!verbs.has(text) || ARTICLE.test(first) || (next === at + 1 && grams[next]?.[0]?.text === 'of')) return false;
  return (
    at === 0 || (at === 1 && !FILLER_KEYS.question.has(first) && (isLast || /^\d/.test(grams[next]?.[0]?.text ?? '')))
  );
}

type Found = Pick<Fill, 'values' | 'isListed'> & {
  readonly next: number;
  readonly score: number;
  readonly typed?: string;
};

function valueAt(
  slot: CompiledSlot,
  gram: Gram,
  at: number,
  isFree: boolean,
  said: Said,
  { names, guessesNames }: FillOptions,
): Found | undefined {
  const { type, markers } = slot;
  const { text, key, next } = gram;
  const { sentence, grams, lexicon } = said;
  const length = next - at;
  const found = (values: readonly unknown[] | undefined, score: number = SCORES.slot): Found | undefined =>
    values === undefined || values.includes(undefined) ? undefined : { values, next, score };
  const previous = grams[at - 1]?.[0]?.text ?? '';
  const isMarked = (): boolean => [1, 2, 3].some((back) => markers.has(grams[at - back]?.[back - 1]?.key ?? ''));
  if (slot.notAfter?.test(textOf(said.utterance.words.filter(({ start }) => start < gram.start))) === true)
    return undefined;
  switch (type) {
    case 'node':
    case 'nodes': {
      // A node after "from" or "on" is no destination.
      if (markers.size > 0 && !isMarked()) return undefined;
      gram.nodes ??= [lexicon.get(text)].flatMap((tag) => (tag?.kind === 'name' ? tag.names : []));
      return found(gram.nodes.length === 1 || (type === 'nodes' && gram.nodes.length > 1) ? gram.nodes : undefined);
    }
    case 'number':
      if (text === 'single') return { values: [1], typed: '1', next, score: SCORES.unlisted };
      return found(/^(\d+|one)$/.test(text) ? [text === 'one' ? 1 : Number(text)] : undefined);
    case 'duration':
      // "In 2 hours" says when, not for how long.
      return previous === 'in' || (length === 1 && !/^(for|next)$/.test(previous))
        ? undefined
        : found([durationOf(text)]);
    case 'moment':
      gram.moment ??= [momentOf(text, said.now)];
      return found(gram.moment, SCORES.slot + length);
    case 'range':
      gram.range ??= [rangeOf(text, said.now)];
      return found(gram.range, SCORES.slot + length);
    case 'text': {
      if (length > 1 || (markers.size > 0 && !isMarked())) return undefined;
      const typed = sentence.slice(gram.start).trim();
      if (slot.startsWith?.test(typed) === false) return undefined;
      return { values: [typed], typed, next: grams.length, score: SCORES.unlisted + 1 / (at + 2) };
    }
    case 'word': {
      // In "under the name home", "name" belongs to the marker.
      if (length > 1 || !isMarked() || (next < grams.length && markers.has(grams[at - 1]?.[1]?.key ?? '')))
        return undefined;
      const quoted = /^["'“](.+?)["'”](?!\w)/.exec(sentence.slice(gram.start - 1))?.[1];
      if (quoted === undefined) return isFree || /^(on|one)$/.test(text) ? wordAt(gram, at, said) : undefined;
      const end = grams.findIndex(([one]) => (one?.start ?? 0) > gram.start + quoted.length);
      return { values: [quoted], typed: `"${quoted}"`, next: end < 0 ? grams.length : end, score: SCORES.slot };
    }
    default:
  }
  if (!isNameType(type)) return found([slot.words.get(key)], SCORES.slot + length - 1);
  // A service may have the name of a node.
  if (previous === 'on' && lexicon.isName(text)) return undefined;
  const list = names.get(type);
  if (list === undefined && guessesNames === true)
    return length <= 4 && !FILLER_KEYS.question.has(key) && type.form?.test(text) !== false
      ? found([], SCORES.name)
      : undefined;
  const listed =
    list?.includes(gram.typed) === true ? [gram.typed] : list === undefined ? undefined : namesFor(gram, type, list);
  if (listed !== undefined) return { values: listed, next, score: SCORES.name + length - 1, isListed: true };
  // "nginx:1.27" is two words to the tokenizer.
  if (length > 1 && /^\w\S*:\S+$/.test(gram.typed) && type.unlisted?.test(gram.typed) === true)
    return found([gram.typed], SCORES.unlisted);
  const isUnlisted =
    length === 1 &&
    isFree &&
    (type.unlisted?.test(text) === true ||
      (isMarked() && !/\w\ws$/.test(previous) && (lexicon.get(text)?.kind ?? 'service') === 'service'));
  // The key "garden/pump" is no stored file, unless the sentence calls it one.
  const isOtherThing = (): boolean =>
    !slot.words.has(stemOf(previous)) &&
    [...names].some(
      ([other, all]) =>
        other.isExact === true &&
        other.unlisted === undefined &&
        other.nouns.split(',')[0] !== type.nouns.split(',')[0] &&
        all.includes(gram.typed),
    );
  return isUnlisted && !isOtherThing() ? wordAt(gram, at, said) : undefined;
}

/**
 * Returns one word as a slot's value, spelt as it was typed: the tokenizer splits "30s" into two words. Returns
 * undefined for a word that cannot be a value.
 */
function wordAt({ text, typed, start }: Gram, at: number, { grams }: Said): Found | undefined {
  if (/^-\D/.test(text)) return undefined;
  if (NOT_A_VALUE.test(text) && !(text === 'on' && at === grams.length - 1)) return undefined;
  const value = /^\d+$/.test(text) && !/\d/.test(typed) ? text : text === 'one' ? '1' : typed;
  return { values: [value], next: grams.findLastIndex(([one]) => one?.start === start) + 1, score: SCORES.unlisted };
}

/** Normalises a name for comparison, so that "web 2" matches "web2" and "web-2". */
function formOfName(name: string): string {
  return spokenForm(name).replaceAll(/(?<=[a-z])(?=\d)/g, ' ');
}

function namesFor(gram: Gram, type: NameType, list: readonly string[]): readonly string[] | undefined {
  let index = indexes.get(list);
  if (index === undefined) {
    const forms = list.flatMap((name) =>
      [...new Set([name, ...(type.aliases?.(name) ?? [])].map(formOfName))].map((form) => ({ form, name })),
    );
    const usable = forms.filter(({ form }) => !NOT_A_VALUE.test(form));
    index = new Map(
      [...Map.groupBy(usable, ({ form }) => form)].map(([form, owners]) => [form, owners.map(({ name }) => name)]),
    );
    indexes.set(list, index);
  }
  gram.forms ??= [gram.text, gram.typed].map(formOfName);
  const [said = '', typed = ''] = gram.forms;
  const isCompound = type.isExact !== true && COMPOUND.test(gram.typed);
  const alike = index.get(said) ?? index.get(typed) ?? (isCompound ? index.get(typed.replaceAll(' ', '')) : undefined);
  if (type.isExact !== true || !/[./_:-]/.test(gram.typed)) return alike;
  const exact = alike?.filter((name) => [name, `${name}/`, ...(type.aliases?.(name) ?? [])].includes(gram.typed));
  return exact?.length === 0 ? undefined : exact;
}
