import { hash } from 'node:crypto';
import type { Plan } from '#agent/platform/changes/change.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { linesOf } from './wording.ts';

/** Matches an age, a duration, a size or a percentage. They keep changing, so they are no lasting facts. */
const FIGURE = /(?<![\w.-])\d[\d.,]* ?(?:%|(?:[kKMGT]i?B|B|bytes?|ms|s|min|h|d|seconds?|minutes?|hours?|days?)\b)/g;
const FIGURES = new RegExp(`(?:${FIGURE.source} ?)+`, 'g');

/** Returns a plan's ID: a hash that is equal for two plans with the same lasting facts. */
export function idOf(plan: Plan): string {
  const { steps, details = [], warnings = [], skipped = [] } = plan;
  const texts = [steps, details, warnings, skipped].map((each) => each.map((text) => text.replace(FIGURES, '')));
  const losses = (plan.losses ?? []).map(({ id }) => id);
  const consequences = (plan.consequences ?? []).map(({ kind, name, impact }) => [kind, name, impact]);
  return hash('sha256', JSON.stringify([plan.comparedBy ?? texts, losses, consequences]));
}

/** Throws, with the present plan in the message, unless that is the plan whose ID was confirmed. */
export function requireConfirmed(confirmed: string, present: Plan, next: string): void {
  if (idOf(present) === confirmed) return;
  const lines = linesOf(present).map((line) => `\n  ${printable(line)}`);
  const text = `the plan has changed since it was confirmed. It is now:${lines.join('')}`;
  throw new Fault(ERROR_CODE.commandNotConfirmed, text, { next });
}
