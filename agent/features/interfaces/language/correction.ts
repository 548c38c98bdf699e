/** Applies a correction ("no, I meant nas", "what about memory?") to the earlier part of a sentence, or to the previous one. Pure. */
import { type Graph, stepOf, stepsOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';
import { changesSomething, planId, type PlanReading, type Reading } from './reading.ts';

const MARKER = '(?:no|nope|sorry|oops|wait|actually|rather|i meant?|make (?:that|it)|scratch that|er+|u[hm]+)';
const INSIDE = new RegExp(
  `^(.+?)(?:[,.…]+ *| +[-–—]+ *| (?=i meant? |no wait|no,|sorry))(?:${MARKER}\\b[ ,.…]*)+(.+)$`,
  'i',
);
const LEADING = new RegExp(
  `^(?:(?:${MARKER}\\b[ ,.…]*)+(.+)|(?:(?:and )?(?:what|how) about|and|same for|now for) (.+)|(.+) instead\\W*)$`,
  'i',
);
/**
 * Matches a "no" without punctuation, which may negate the next word instead of starting a correction: "no need to
 * update", "no reboot".
 */
const BARE_NO = new RegExp(`\\bno +(?!(?:${MARKER}|the)\\b)\\w`, 'i');
const NEGATION = /\b(not|no|never|nothing|cancel|stop|wait|forget|leave)\b|n't/i;

export interface Correction {
  readonly earlier: string;
  readonly fix: string;
  /**
   * Whether the correction may only produce a question, never a change. "What about nas?" continues a question, and "no
   * nas" may be a negation.
   */
  readonly isReadOnly: boolean;
}

export function correctionIn(sentence: string, previous: string | undefined): Correction | undefined {
  if (sentence.length > LIMITS.correctedCharactersMax) return undefined;
  const [, corrected, followUp, instead] = LEADING.exec(sentence.trim()) ?? [];
  const [, head, tail] = INSIDE.exec(sentence.trim()) ?? [];
  const leading = corrected ?? followUp ?? instead;
  const [earlier, said] = leading !== undefined && previous !== undefined ? [previous, leading] : [head, tail];
  const fix = said?.replace(/(?:,? not \S+| instead)?[.?!]*$/i, '').replace(/^the /i, '');
  if (
    earlier === undefined ||
    fix === undefined ||
    earlier.length > LIMITS.correctedCharactersMax ||
    NEGATION.test(fix)
  )
    return undefined;
  const isFollowUp = earlier === previous && (followUp !== undefined || sentence.includes('?'));
  return { earlier, fix, isReadOnly: isFollowUp || BARE_NO.test(sentence) };
}

/**
 * Applies a correction by replacing the fewest words of the earlier sentence that give a plan, preferring a plan of the
 * same kind as before. If several plans fit, returns them as choices.
 */
export function applyCorrection(
  { earlier, fix, isReadOnly }: Correction,
  parse: (sentence: string) => Reading,
): Reading | undefined {
  const before = parse(earlier);
  const words = earlier.replace(/[.?!]+$/, '').split(/\s+/);
  const end = earlier.endsWith('?') ? '?' : '';
  const wasOrder = before.kind === 'graph' && changesSomething(before);
  if (before.kind !== 'graph' && before.isNotAnOrder === true) return undefined;
  const plansOf = (sentences: readonly string[]): readonly PlanReading[] =>
    sentences.flatMap((sentence) => {
      const reading = parse(sentence);
      if (
        reading.kind !== 'graph' ||
        (before.kind === 'graph' &&
          (meaningOf(reading) === meaningOf(before) || changesSomething(reading) !== wasOrder))
      )
        return [];
      return isReadOnly && changesSomething(reading) ? [] : [{ ...reading, sentence }];
    });
  const replacing = (length: number): readonly string[] =>
    words.slice(length - 1).map((_, at) => words.toSpliced(at, length, fix).join(' ') + end);
  const levels = [1, 2, 3].map((length) => plansOf(replacing(length)));
  const added = wasOrder ? [] : plansOf([`${words.join(' ')} ${fix}${end}`]);
  const isAlike = ({ graph }: PlanReading): boolean =>
    before.kind === 'graph' && kindOf(graph) === kindOf(before.graph);
  const hasSameSize = ({ graph }: PlanReading): boolean =>
    before.kind === 'graph' && sizeOf(graph) === sizeOf(before.graph);
  const whole = fix.includes(' ') ? plansOf([fix]).filter((plan) => wasOrder || isAlike(plan)) : [];
  const { frame, filled = [] } = (before.kind === 'graph' ? before.intent : undefined) ?? {};
  const slotsOf = ({ intent }: PlanReading): readonly string[] => intent?.filled?.map(({ slot }) => slot) ?? [];
  const keepsSlots = (plan: PlanReading): boolean => filled.every(({ slot }) => slotsOf(plan).includes(slot));
  const inPlaceOf = (typed: string): string =>
    ` ${words.join(' ')} `.replace(` ${typed} `, () => ` ${fix} `).trim() + end;
  const refilled = plansOf(filled.map(({ typed }) => inPlaceOf(typed))).filter(
    (plan) => plan.intent?.frame === frame && keepsSlots(plan),
  );
  const tiers = [
    whole.filter(() => wasOrder),
    // A value takes the place of the one in its slot, or narrows a question that had none.
    refilled.filter((plan) => slotsOf(plan).length === filled.length),
    added.filter(
      (plan) =>
        filled.length > 0 &&
        slotsOf(plan).length > filled.length &&
        keepsSlots(plan) &&
        (slotsOf(plan).at(-1) === 'range' ||
          (plan.intent?.frame === frame && filled.every(({ slot }) => slot === 'range'))),
    ),
    ...levels.map((plans) => plans.filter((plan) => isAlike(plan) && hasSameSize(plan))),
    ...levels.map((plans) => plans.filter(hasSameSize)),
    whole,
    ...levels.map((plans) => plans.filter(isAlike)),
    added,
    levels[0] ?? [],
  ];
  const plans = [
    ...new Map((tiers.find((tier) => tier.length > 0) ?? []).map((plan) => [meaningOf(plan), plan])).values(),
  ];
  const [only] = plans;
  // An order that was not understood before is not carried out on a guess.
  if (only === undefined || (plans.length === 1 && (wasOrder || !changesSomething(only)))) return only;
  return {
    kind: 'unclear',
    message: `what does "${fix}" replace?`,
    choices: plans.slice(0, LIMITS.choicesMax).map(({ sentence = '' }) => sentence),
  };
}

/**
 * Returns a key that is equal for plans with the same meaning. It includes a question's wording, because "alerts on
 * nas" and "alerts on attic" make the same call but have different answers.
 */
function meaningOf(plan: PlanReading): string {
  return `${planId(plan)} ${plan.intent?.isReadOnly === true ? plan.intent.phrase : ''}`;
}

function kindOf(graph: Graph): string {
  return JSON.stringify([
    stepOf(graph, 'call')?.method,
    stepOf(graph, 'scatter')?.questions,
    stepsOf(graph, 'act').map(({ action }) => action),
  ]);
}

function sizeOf(graph: Graph): string {
  return [graph.length, stepOf(graph, 'query')?.on.length, stepOf(graph, 'scatter')?.questions.length].join();
}
