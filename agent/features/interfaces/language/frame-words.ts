/** A frame's word lists as look-up tables, and the function words that every frame accepts. Pure. */
import { phrases } from '#agent/features/work/queries/public/question.ts';
import {
  type AnyFrame,
  type AnyProgress,
  type FrameSlot,
  type NameType,
  STATE_WORDS,
} from '#agent/platform/contract/vocabulary.ts';

/** The mesh's names (of apps, workflows and so on) for each name type that has been loaded. */
export type Names = ReadonlyMap<NameType, readonly string[]>;

export interface CompiledSlot extends FrameSlot {
  readonly name: string;
  readonly markers: ReadonlySet<string>;
  /** Maps the slot's stemmed words to values: the nouns of its name type, or the words of its choices. */
  readonly words: ReadonlyMap<string, string>;
}

/** A frame with its word lists as look-up sets. `verbs` holds whole words; the other sets hold stems. */
export interface CompiledFrame {
  readonly frame: AnyFrame;
  readonly topic: string;
  readonly progress: AnyProgress | undefined;
  readonly verbs: ReadonlySet<string>;
  readonly nouns: readonly ReadonlySet<string>[];
  readonly also: ReadonlySet<string>;
  readonly slots: readonly CompiledSlot[];
}

export const ARTICLE = /^(the|a|an|my|our|,)$/;

const QUESTION_FILLERS = `of, on, for, to, at, in, by, from, about, across, with, as, and, or, that, this, these, those, there, here, it, its, they, them, their, is, are, am, be, been,
  being, was, were, do, does, did, has, have, had, having, got, get, me, us, i, we, you, your, can, could, would, may, want, need, like, know, see, show, list, tell, give, find,
  display, view, look, take look, have look, let, pull up, bring up, check, read, report, fetch, grab, make sure, remind, which, what, who, where, how, how many, how much,
  if, whether, any, anything, anyone, anybody, something, someone, somebody, all, every, each, everything, everywhere, anywhere, one, ones, some, node, machine, mesh, cluster,
  robonet, so, just, still, currently, current, now, right now, at moment, at present, already, again, yet, really, actually, exactly, quick, so far, at all, exist, over, out there,
  box, host, computer, board, device, homelab, which pi, what pi, any pi, which server, what server, each one, every one, everyone, everybody, whole, entire, overall, both, also, too, then, very, quite,
  pretty, even, own, called, seem, appear, wonder, wondering, curious, idea, remember, able, will, into, within, inside, among, regarding, anymore, these days, nowadays, presently, in total, altogether,
  number of, count, brief, short, full list, complete list, print out, dump, enumerate, browse, review, find out, figure out, go through, rundown, overview, summary, breakdown, info, information, detail,
  thing, stuff, itself, themselves, belong, come up, came up, show up, showed up, pop up, popped up, properly, correctly, successfully, identify, examine, think, sure, help me, interested in, aware of,
  roughly, approximately, general, basic, detailed, simple, actual, exact, around, through, look like, looking like, sitting, by any chance, happen to, supposed to, meant to, kind of, sort of, such, myself,
        inform, lookup, obtain, explain, present, at this moment, at this time, right this minute, as of now, in general, by now, possibly, basically, anyway, at home, in house,
        at least one, ours, mine, setup, existing, there exist, want to know, like to know, love, wish, hoping, need to know, double check, peek, glance, somewhere, someplace,
        whichever, whatever, what machine, what node, whose, floating around, lying around, kicking around, hanging around, knocking about, in there, in here, on here, handy, by chance,
        honestly, poor, poor old, little, damn, bloody, stupid, on earth, heck, hell, definitely, truly, finally, or what, please tell, so that i know, to be sure, for sure, once more, as things stand, for now, up to now, until now`;
const NEGATIONS = 'not, no, no longer, without';
const ORDER_FILLERS =
  'of, on, for, to, in, called, just, now, right now, right away, straight away, immediately, asap, for now, from now on, at once, this instant, damn, bloody, stupid, for time being, for moment';

export const FUNCTION_WORDS: readonly string[] = QUESTION_FILLERS.match(/[a-z]+/g) ?? [];

/** Returns the stem of a word, which is the same for "fails", "failed" and "failing". */
export function stemOf(word: string): string {
  if (word.length <= 3 || /^(news|goes|does|used|using|backed)$/.test(word)) return word;
  // "Fill" would have the stem of "file", and "notes" that of "not".
  if (/^(?:fill(?:s|ed|ing)?|note[sd]?)$/.test(word)) return word.slice(0, 4);
  const singular = word.replace(/ie[sd]$/, 'y').replace(/(?<![sui])s$/, '');
  if (singular.length <= 3) return singular;
  return singular
    .replace(/(?<=...)(?:ing|ed)$/, '')
    .replace(/(?<=...)e$/, '')
    .replace(/([^s])\1$/, '$1');
}

export function keyOf(phrase: string): string {
  return phrase
    .split(' ')
    .filter((word) => !ARTICLE.test(word))
    .map(stemOf)
    .join(' ');
}

const keysOf = (list = ''): ReadonlySet<string> =>
  new Set(
    phrases(list)
      .map((phrase) => (phrase.startsWith('=') ? phrase : keyOf(phrase)))
      .filter(Boolean),
  );

/** The stems of the filler words that any question, or any order, may contain. */
export const FILLER_KEYS = { question: keysOf(QUESTION_FILLERS), order: keysOf(ORDER_FILLERS) } as const;

/** The stems of nouns that fit most topics, and so hardly help to choose a frame. */
export const GENERAL_KEYS: ReadonlySet<string> = new Set([
  ...FILLER_KEYS.question,
  ...keysOf(`${STATE_WORDS}, when, last, latest`),
]);

export function isNameType(type: FrameSlot['type'] | true | undefined): type is NameType {
  return typeof type === 'object' && 'list' in type;
}

export function compileFrame(frame: AnyFrame, topic: string, progress?: AnyProgress): CompiledFrame {
  const slots = Object.entries(frame.slots ?? {}).map(([name, slot]): CompiledSlot => {
    const lists =
      typeof slot.type === 'string' ? {} : isNameType(slot.type) ? { '': slot.type.nouns } : slot.type.choices;
    const words = Object.entries(lists).flatMap(([value, list]) =>
      [...keysOf(list)].map((key) => [key, value] as const),
    );
    return { ...slot, name, markers: keysOf(slot.after), words: new Map(words) };
  });
  const also = keysOf(`${frame.also ?? ''}, ${frame.coversNegation === undefined ? '' : NEGATIONS}`);
  return {
    frame,
    topic,
    progress,
    slots,
    verbs: new Set(phrases(frame.verbs ?? '').filter(Boolean)),
    nouns: (frame.nouns ?? []).map(keysOf),
    also,
  };
}

/** Returns every word of a frame as it was declared, for the spelling corrector. */
export function wordsOfFrame({ verbs = '', nouns = [], also = '', slots = {} }: AnyFrame): readonly string[] {
  const ofSlots = Object.values(slots).flatMap(({ type }) =>
    typeof type === 'string' ? [] : isNameType(type) ? [type.nouns] : Object.values(type.choices),
  );
  return [verbs, also, ...nouns, ...ofSlots].join(' ').match(/[a-z0-9-]+/g) ?? [];
}
