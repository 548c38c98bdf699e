/** Builds the answer of a frame, with a caveat if the answer does not cover the tense or a value of the sentence. */
import { listOf, withLead } from '#agent/platform/contract/answers.ts';
import type { Answer, AnswerContext } from '#agent/platform/contract/vocabulary.ts';
import { isFault } from '#core/errors/fault.ts';
import { missingFrom } from './answer-type.ts';
import { withProblems } from './feature-problems.ts';
import type { Fill, Said } from './fill-frame.ts';
import { type CompiledFrame, isNameType } from './frame-words.ts';
import { withSubset } from './subset.ts';
import { coversPast, IMPLIED_PERIOD, isAboutPast, ONLY_PRESENT } from './tense.ts';
import { rangeOf } from './time-range.ts';
import { textOf } from './tokenize.ts';

type Slots = Readonly<Record<string, unknown>>;

export async function answerOfFrame(
  {
    compiled,
    fills,
    slots,
    said,
  }: { readonly compiled: CompiledFrame; readonly fills: readonly Fill[]; readonly slots: Slots; readonly said: Said },
  output: unknown,
  context: AnswerContext,
): Promise<Answer> {
  const { frame } = compiled;
  if (frame.ifFault !== undefined && isFault(output)) return frame.ifFault.answer(slots, context);
  if (compiled.verbs.size > 0) return frame.answer(output, slots, { ...context, past: undefined });
  const read = new Set<string | symbol>();
  const watched = new Proxy(slots, {
    get: (target, name): unknown => {
      read.add(name);
      return Reflect.get(target, name);
    },
  });
  const past = isAboutPast(said.utterance.words) ? rangeOf(IMPLIED_PERIOD, said.now) : undefined;
  frame.input(watched, said.now);
  const names = fills.flatMap(({ slot, values }) => (isNameType(slot.type) ? values.map(String) : []));
  const isFilled = (i: number): boolean => fills.some(({ start = 0, typed }) => i >= start && i < start + typed.length);
  const unfilled = said.utterance.words.filter(({ start }) => !isFilled(start)).map(({ text }) => text);
  const answer = await withProblems(
    withSubset(await frame.answer(output, watched, { ...context, past }), unfilled),
    frame.method,
    names,
    context.api,
  );
  const ignored = fills.filter(({ slot }) => !read.has(slot.name)).map(({ typed }) => `"${typed}"`);
  return withLead(
    answer,
    missingFrom(
      `${answer.text} ${(answer.rows ?? []).flatMap((row) => Object.values(row).filter((cell) => typeof cell === 'string')).join(' ')}`,
      textOf(said.utterance.words),
    ),
    past === undefined || coversPast(frame) ? '' : ONLY_PRESENT,
    ignored.length === 0 ? '' : `This is not limited to ${listOf(ignored)}.`,
  );
}
