/** The caveats that an answer begins with if its plan does not cover the whole question. Pure. */
import { listOf, withLead } from '#agent/platform/contract/answers.ts';
import type { PlanReading } from './reading.ts';
import { ONLY_PRESENT } from './tense.ts';

/**
 * Marks a plan as ignoring some words of the question, so that its answer names them. The result has no `sentence`, so
 * a client runs the sentence as typed and gets the caveat.
 */
export function ignoring(reading: PlanReading, ignored: readonly string[]): PlanReading {
  const plan = { ...reading };
  delete plan.sentence;
  const { intent, parts } = plan;
  if (parts !== undefined) return { ...plan, ignored, parts: parts.map((part) => ignoring(part, ignored)) };
  if (intent === undefined) return { ...plan, ignored };
  const answer: typeof intent.answer = async (output, context) =>
    withLead(await intent.answer(output, context), ...caveatsOf({ ignored }));
  return { ...plan, ignored, intent: { ...intent, answer } };
}

export function caveatsOf({
  isAboutPast,
  ignored = [],
}: Pick<PlanReading, 'isAboutPast' | 'ignored'>): readonly string[] {
  return [
    ...(ignored.length === 0
      ? []
      : [`This answer does not take ${listOf(ignored.map((word) => `"${word}"`))} into account.`]),
    ...(isAboutPast === true ? [ONLY_PRESENT] : []),
  ];
}
