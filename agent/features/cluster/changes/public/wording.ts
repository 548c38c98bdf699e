/** Words a plan and an outcome in the same way for every client. Pure. */
import type { Outcome, Plan } from '#agent/platform/changes/change.ts';
import type { Consequence } from '#agent/platform/health/consequence.ts';

/** A plan whose `resolved` is not needed. */
export type ShownPlan = Omit<Plan, 'resolved'>;

const IMPACT_LABELS: Readonly<Record<string, string>> = {
  loses: 'Lost',
  unknown: 'Unknown',
  stops: 'Stops',
  degrades: 'At risk',
  moves: 'Moves',
  starts: 'New',
} satisfies Record<Consequence['impact'], string>;

/** Returns the warnings that a person reads before confirming a plan, except those about lost data. */
export function warningsOf({ consequences = [], warnings = [], skipped = [], losses = [] }: ShownPlan): string[] {
  const isListedAsLoss = ({ loss }: Consequence): boolean => losses.some(({ id }) => id === loss);
  return [...consequences.filter((each) => !isListedAsLoss(each)).map(consequenceText), ...warnings, ...skipped];
}

function consequenceText({ impact, text, next }: Consequence): string {
  // A newer agent may know further impacts.
  const sentence = `${IMPACT_LABELS[impact] ?? 'Affected'}: ${text}.`;
  return next === undefined ? sentence : `${sentence} ${next}`;
}

/** Repeats after a change what its plan announced as lost. */
export function lossReminders({ consequences = [] }: ShownPlan): string[] {
  return consequences.filter(({ impact }) => impact === 'loses').map(consequenceText);
}

/** Returns the sentence about the data that a plan loses, without a full stop, or undefined if it loses nothing. */
export function lossTextOf({ losses = [], lossText }: ShownPlan): string | undefined {
  if (losses.length === 0) return undefined;
  return lossText ?? `This loses data that may exist nowhere else: ${losses.map(({ text }) => text).join('; ')}`;
}

/**
 * Returns the sentences that follow a plan's steps on the page, in sentences and in voice: losses, warnings and
 * approval needs.
 */
export function cautionsOf(plan: ShownPlan): string[] {
  const lossText = lossTextOf(plan);
  const { admins = 1, waitingFor = null } = plan.approval ?? {};
  return [
    ...(lossText === undefined ? [] : [`${lossText}. ${plan.lossAdvice ?? ''}`.trim()]),
    ...warningsOf(plan),
    ...(admins > 1 ? [`${String(admins)} different admins must sign it.`] : []),
    ...(waitingFor === null ? [] : [`It must wait for ${waitingFor}.`]),
  ];
}

/** Splits `cautionsOf` into the sentences about what is lost for good, and the others. */
export function lossesAndRisksOf(plan: ShownPlan): { losses: string[]; warnings: string[] } {
  const cautions = cautionsOf(plan);
  const lossText = lossTextOf(plan);
  const lost = lossReminders(plan);
  const isLoss = (text: string): boolean =>
    lost.includes(text) || (lossText !== undefined && text.startsWith(lossText));
  return { losses: cautions.filter(isLoss), warnings: cautions.filter((text) => !isLoss(text)) };
}

/** Returns a plan's steps as a dry run prints them. */
export const dryRunLines = ({ steps }: ShownPlan): string[] =>
  steps.length === 0 ? ['nothing to do'] : steps.map((step) => `would ${step}`);

export const stepSentences = ({ steps, details = [] }: ShownPlan): string[] => [
  ...steps.map((step) => `This will ${step}.`),
  ...details,
];

/** Returns the whole plan as lines of text. */
export const linesOf = (plan: ShownPlan): string[] => [
  ...dryRunLines(plan),
  ...(plan.details ?? []),
  ...cautionsOf(plan),
];

export const shortfallsOf = ({ skipped = [], lost = [] }: Outcome): string[] => [...lost, ...skipped];

/** Returns the whole outcome of a change as one paragraph. */
export function outcomeText(outcome: Outcome): string {
  const details = (outcome.details ?? []).map((line) => line.trim());
  return [outcome.message, ...details, ...shortfallsOf(outcome)].join(' ').trim();
}
