/** Matches a sentence against the phrases that features declare (agent/platform/contract/vocabulary.ts). Pure. */
import type { AnyIntent, Slot } from '#agent/platform/contract/vocabulary.ts';
import { SECOND } from '#core/time/time.ts';
import type { Utterance } from './courtesy.ts';
import { UNITS } from './english.ts';
import type { Lexicon } from './lexicon.ts';
import { rejectQuestion } from './mood.ts';
import { ask, type PlanReading, spanOf } from './reading.ts';
import { type Captures, type Matcher, matchTemplate, parseTemplate, type Template } from './template.ts';
import { findWords, textOf, type Word } from './tokenize.ts';

export interface LoadedIntent {
  readonly intent: AnyIntent;
  readonly isReadOnly: boolean;
  readonly templates: readonly Template[];
  /**
   * The allowed values of each slot whose values are loaded from the mesh. A slot that is not loaded yet matches
   * nothing.
   */
  readonly lists: Readonly<Record<string, readonly string[]>>;
}

const SKIPPED: ReadonlySet<string> = new Set(['the', 'a', 'an', 'my', 'our', ',']);
/** Matches the opening words of a read-only request, such as "show me" or "can I see". */
const LEAD_IN =
  /^(?:(?:can|could|may) (?:i|we) (?:see|have|get)|(?:show|tell|give|get)(?: me| us)?(?: about)?|let me (?:see|know)|list|display|check|see|know|read|(?:what|which|how many)(?: is| are)?|(?:is|are) there|do (?:i|we) have|any|all(?: of)?|the|my|our|current)(?= )/;
const LEAD_OUT = /(?<= )(?:right now|now|at the moment|currently|are there|is there|do (?:i|we) have|exist)$/;
/** Words that never name a thing, so "delete everything" cannot delete an item of that name. */
export const NOT_A_VALUE =
  /^(not|no|never|nothing|none|all|every|everything|it|them|this|that|these|those|and|or|if|on|of|in|to|from|is|are|the|a|an|,)$/;

export function loadIntent(intent: AnyIntent, isReadOnly: boolean): LoadedIntent {
  return { intent, isReadOnly, templates: intent.phrases.map(parseTemplate), lists: {} };
}

/** Whether the sentence would match if a slot's list, which is not loaded yet, had the right value. */
export function needsLists(loaded: LoadedIntent, { words }: Utterance, sentence: string, lexicon: Lexicon): boolean {
  return (
    Object.values(loaded.intent.slots ?? {}).some((slot) => typeof slot === 'function') &&
    firstMatch(loaded, words, sentence, lexicon, true) !== undefined
  );
}

export function matchIntent(
  { words, isQuestion }: Utterance,
  sentence: string,
  intents: readonly LoadedIntent[],
  lexicon: Lexicon,
): PlanReading | undefined {
  const matches = intents.flatMap((loaded) => {
    const captures = firstMatch(loaded, words, sentence, lexicon, false);
    return captures === undefined ? [] : [{ loaded, captures, free: Object.values(captures).flat().length }];
  });
  // The phrase that spells out the most words wins.
  const [best, rival] = matches.sort((a, b) => a.free - b.free);
  if (best === undefined) return undefined;
  const { loaded, captures } = best;
  const { intent, isReadOnly } = loaded;
  if (rival?.free === best.free && !(isReadOnly && rival.loaded.isReadOnly))
    ask(`this can mean ${intent.method} or ${rival.loaded.intent.method}. Say it in more words.`);
  if (!isReadOnly && isQuestion) rejectQuestion(words[0]?.text ?? '');
  const slots = Object.fromEntries(
    Object.entries(captures).map(([name, taken]) => [
      name,
      valueOf(slotOf(loaded, name), taken, sentence, lexicon) ?? '',
    ]),
  );
  return {
    kind: 'graph',
    graph: [{ kind: 'call', method: intent.method, input: intent.input(slots) }],
    intent: {
      phrase: sentence.slice(words[0]?.start, words.at(-1)?.end),
      isReadOnly,
      answer: (output) => intent.answer(output, slots),
    },
  };
}

function slotOf({ intent, lists }: LoadedIntent, name: string): Slot {
  return lists[name] ?? intent.slots?.[name] ?? 'word';
}

function firstMatch(
  loaded: LoadedIntent,
  words: readonly Word[],
  sentence: string,
  lexicon: Lexicon,
  acceptsUnloaded: boolean,
): Captures | undefined {
  const matcher: Matcher = {
    skipped: SKIPPED,
    // A change is matched exactly: "delete the backups" is not "delete the backup".
    equals: (literal, { text, raw }) =>
      text === literal ||
      raw.toLowerCase() === literal ||
      (loaded.isReadOnly && (text === `${literal}s` || `${text}s` === literal)),
    accepts: (name, taken) => {
      const slot = slotOf(loaded, name);
      return (
        taken.length > 0 &&
        (typeof slot === 'function'
          ? acceptsUnloaded && taken.length <= 4
          : valueOf(slot, taken, sentence, lexicon) !== undefined)
      );
    },
  };
  for (const variant of loaded.isReadOnly ? variantsOf(words) : [words])
    for (const template of loaded.templates)
      for (const captures of matchTemplate(template, variant, matcher)) return captures;
  return undefined;
}

function variantsOf(words: readonly Word[]): readonly (readonly Word[])[] {
  const lead = findWords(words, LEAD_IN);
  const end = findWords(words, LEAD_OUT);
  return [
    words,
    ...(end === undefined ? [] : [words.slice(0, end.from)]),
    ...(lead === undefined ? [] : variantsOf(words.slice(lead.to))),
  ];
}

/** Returns a value as people say it: "camera-clips" becomes "camera clips". */
export function spokenForm(value: string): string {
  return value
    .toLowerCase()
    .replaceAll(/[\s._/:-]+/g, ' ')
    .trim();
}

function valueOf(slot: Slot, taken: readonly Word[], sentence: string, lexicon: Lexicon): string | number | undefined {
  const span = spanOf(taken);
  if (slot === 'text') return sentence.slice(span.start, span.end);
  const words = taken.slice(SKIPPED.has(taken[0]?.text ?? '') && taken.length > 1 ? 1 : 0);
  const text = textOf(words);
  const number = /^(one|an?)$/.test(taken[0]?.text ?? '') ? 1 : Number(/^\d+(\.\d+)?$/.exec(words[0]?.text ?? '')?.[0]);
  if (slot === 'word')
    return words.every(({ start }) => start === words[0]?.start) && !NOT_A_VALUE.test(text)
      ? sentence.slice(words[0]?.start, span.end)
      : undefined;
  if (slot === 'number')
    return taken.length === 1 && !/^an?$/.test(text) && Number.isFinite(number) ? number : undefined;
  if (slot === 'duration') {
    const scale = taken.length === 2 ? UNITS.get(taken[1]?.text ?? '') : undefined;
    return scale?.unit === 'seconds' && Number.isFinite(number) ? scale.convert(number) * SECOND : undefined;
  }
  if (slot === 'node') {
    const tag = lexicon.get(text);
    return tag?.kind === 'name' && tag.names.length === 1 ? tag.names[0] : undefined;
  }
  const typed = sentence.slice(words[0]?.start, span.end);
  return typeof slot === 'function'
    ? undefined
    : (slot.find((value) => value === typed) ??
        slot.find((value) => [spokenForm(text), spokenForm(typed)].includes(spokenForm(value))));
}
