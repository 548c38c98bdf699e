/** Chooses among the frames that features declare (agent/platform/vocabulary.ts), and makes the plan. Pure. */
import { phrases } from '#agent/features/queries/declarations/question.ts';
import type { NameType } from '#agent/platform/vocabulary.ts';
import { type Fill, fillFrame, type Filling, type FillOptions, type Said, takesSeveral } from './fill-frame.ts';
import { type CompiledFrame, type CompiledSlot, FILLER_KEYS, isNameType, keyOf, type Names } from './frame-words.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { rejectQuestion } from './mood.ts';
import { ask, type PlanReading } from './reading.ts';
import { parseTemplate, type Template } from './template.ts';
import { durationOf, rangeOf } from './time-range.ts';

export interface Match extends Filling {
  readonly compiled: CompiledFrame;
}

const MISSING: Readonly<Record<string, string>> = { node: 'which node?', number: 'how many?', duration: 'for how long?', range: 'when?' };
const verbSets = new WeakMap<readonly CompiledFrame[], ReadonlySet<string>>();

/** The frames that account for every word, best first. */
export function matchesOf(said: Said, frames: readonly CompiledFrame[], options: FillOptions): readonly Match[] {
  const isAboutChange = mentionsChange(said, frames);
  return frames
    .flatMap((compiled) => {
      const filling = isAboutChange && compiled.verbs.size === 0 ? undefined : fillFrame(compiled, said, options);
      return filling === undefined ? [] : [{ ...filling, compiled }];
    })
    .sort((a, b) => b.score - a.score);
}

/** "Stop web", "don't stop web" and "can I stop web?" do not ask whether web has stopped. */
function mentionsChange({ grams, lexicon }: Said, frames: readonly CompiledFrame[]): boolean {
  const verbs = verbSets.get(frames) ?? new Set(frames.flatMap((frame) => [...frame.verbs]).filter((verb) => !FILLER_KEYS.question.has(keyOf(verb))));
  verbSets.set(frames, verbs);
  const words = grams.map(([first]) => first?.text ?? '');
  return grams.some((here, at) => {
    const tag = lexicon.get(words[at] ?? '');
    if (!here.some(({ text }) => verbs.has(text)) && !(tag?.kind === 'change' && tag.word === words[at])) return false;
    if (at === 0) return !/^(status|history|count|log|logs|list|state|doctor|diagnostics|sure)$/.test(words[1] ?? '');
    return (
      /^(i|we|you|to|not|never|and|then)$/.test(words[at - 1] ?? '') && !words.slice(0, at).some((word) => /^(did|does|why|when|failed|due|safe)$/.test(word))
    );
  });
}

/** The name types that could decide the sentence, and are not loaded. */
export function typesNeeded(said: Said, frames: readonly CompiledFrame[], guessesNames: boolean): readonly NameType[] {
  const names: Names = new Map();
  const plain = matchesOf(said, frames, { names });
  const guessed = guessesNames ? matchesOf(said, frames, { names, guessesNames, allowsMissingSlots: plain.length === 0 }) : [];
  const typesOf = ({ compiled }: Match): readonly NameType[] => compiled.slots.map(({ type }) => type).filter(isNameType);
  return [
    ...new Set([
      ...plain.flatMap(({ compiled, fills }) => [compiled.frame.precedes, ...fills.map(({ slot }) => slot.type)].filter(isNameType)),
      ...guessed.flatMap((match) =>
        typesOf(match).filter(
          (type) => plain.length === 0 || type.takesPrecedence === true || plain.some((one) => one.compiled.topic === match.compiled.topic),
        ),
      ),
    ]),
  ];
}

/** Whether the frame knows better than a query of the machines: it has a name of this mesh or a time range, or says so. */
export function isSpecific({ compiled, fills }: Match, names: Names, queryHasTime: boolean): boolean {
  const { precedes } = compiled.frame;
  return (
    precedes === true ||
    (precedes !== undefined && (names.get(precedes)?.length ?? 0) > 0 && fills.length === 0) ||
    fills.some(({ slot, isListed }) => isListed === true || (slot.type === 'range' && !queryHasTime))
  );
}

/** The plan of the best match. Throws a `ParseError` if another is as good, or if an order is put as a question. */
export function planOfMatches(matches: readonly Match[], said: Said): PlanReading | undefined {
  const { isQuestion } = said.utterance;
  const isOrder = ({ compiled }: Match): boolean => compiled.verbs.size > 0;
  const isAsked = (match: Match): boolean => isQuestion && isOrder(match) && !match.fills.some(({ slot }) => slot.type === 'text');
  const [best, ...others] = matches.filter((match) => !isAsked(match));
  if (best === undefined) return matches.length === 0 ? undefined : rejectQuestion(said.grams[0]?.[0]?.text ?? '');
  // Of one feature's questions, the first declared is the most general.
  const rivals = others.filter((other) => other.score === best.score && (isOrder(other) || other.compiled.topic !== best.compiled.topic));
  if (rivals.length > 0) offer('this can mean several things.', said, ...[best, ...rivals].map(({ compiled, fills }) => wordingOf(compiled, fills)));
  const { compiled, fills } = best;
  const unclear = fills.find(({ slot, values }) => values.length > 1 && !takesSeveral(slot));
  if (unclear !== undefined)
    offer(
      `which one is "${unclear.typed}"?`,
      said,
      ...unclear.values.map((value) => wordingOf(compiled, fills.with(fills.indexOf(unclear), { ...unclear, values: [value] }))),
    );
  const { frame } = compiled;
  const slots = Object.fromEntries(compiled.slots.map((slot) => [slot.name, valueOf(slot, fills, said.now)]));
  const phrase = wordingOf(compiled, fills);
  const call = { kind: 'call', method: frame.method } as const;
  const hasRange = compiled.slots.some(({ type, name }) => type === 'range' && slots[name] !== undefined);
  return {
    kind: 'graph',
    graph: [{ ...call, input: frame.input(slots, said.now) }],
    ...(hasRange && { timeless: [{ ...call, input: [phrase, ...fills.map(({ typed }) => typed)] }] }),
    intent: { phrase, isReadOnly: !isOrder(best), isStream: frame.isStream === true, answer: (output, context) => frame.answer(output, slots, context) },
  };
}

/** Asks for the slot that an otherwise complete sentence lacks. */
export function askForSlot(said: Said, frames: readonly CompiledFrame[], names: Names): void {
  if (said.grams.length < 2) return;
  const [match] = matchesOf(said, frames, { names, allowsMissingSlots: true });
  if (match === undefined) return;
  const { compiled, fills } = match;
  const slot = compiled.slots.find((one) => one.isRequired === true && !fills.some((fill) => fill.slot === one));
  const { type } = slot ?? {};
  const isNamed = isNameType(type) && said.keys.some((key) => slot?.words.has(key));
  if (slot === undefined || type === undefined || (!isNamed && (compiled.verbs.size === 0 || fills.length + compiled.nouns.length === 0))) return;
  const values = isNameType(type) ? (names.get(type) ?? []) : type === 'node' ? said.lexicon.names : [];
  const question = isNameType(type)
    ? `which ${phrases(type.nouns)[0] ?? ''}?${names.get(type)?.length === 0 ? ' The mesh has none.' : ''}`
    : (MISSING[typeof type === 'string' ? type : ''] ?? `the ${slot.name} is missing.`);
  const offered = values.length > LIMITS.choicesMax ? [] : values;
  offer(question, said, ...offered.map((value) => wordingOf(compiled, [...fills, { slot, values: [value], typed: value }])));
}

function offer(question: string, { sentence }: Said, ...sentences: readonly string[]): never {
  return ask(question, { start: 0, end: sentence.length }, ...sentences);
}

function valueOf(slot: CompiledSlot, fills: readonly Fill[], now: number): unknown {
  const values = fills.filter((fill) => fill.slot === slot).flatMap((fill) => fill.values);
  if (values.length > 0) return takesSeveral(slot) ? [...new Set(values)] : values[0];
  return slot.fallback === undefined ? undefined : slot.type === 'range' ? rangeOf(slot.fallback.replace(' the ', ' '), now) : durationOf(slot.fallback);
}

/** The frame's first example with these values. An optional part stays only if it has a value. */
export function wordingOf({ frame, slots }: CompiledFrame, fills: readonly Fill[]): string {
  const wordsFor = (name: string): string | undefined => {
    const own = fills.filter(({ slot }) => slot.name === name);
    const words = own.flatMap(({ slot, values, typed }) =>
      slot.type === 'node' || slot.type === 'nodes' || isNameType(slot.type) ? values.map(String) : [typed],
    );
    return own.length === 0 ? slots.find((slot) => slot.name === name)?.fallback : words.join(' and ');
  };
  const render = (template: Template): string | undefined => {
    const parts = template.map((part) => {
      if ('word' in part) return part.word;
      if ('slot' in part) return wordsFor(part.slot);
      const isOptional = part.choices.at(-1)?.length === 0;
      const choices = part.choices.filter((choice) => !isOptional || choice.length === 0 || choice.some((one) => 'slot' in one));
      return choices.map(render).find((text) => text !== undefined);
    });
    return parts.includes(undefined) ? undefined : parts.filter(Boolean).join(' ');
  };
  return render(parseTemplate(frame.examples[0])) ?? frame.examples[0];
}
