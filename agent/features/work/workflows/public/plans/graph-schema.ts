/** Validates a plan from the command line, a language model or a file of another version. Every query and action that it names must exist here. */
import * as z from 'zod';
import type { Graph } from './graph.ts';
import { SCHEDULE_LIMITS } from './limits.ts';
import { WEEKDAYS } from './timing.ts';
import { assumingInstalled, graphFault } from './type-check.ts';
import { BUILT_IN, type Verbs } from './verbs.ts';

const WORDS_MAX = 64;
const word = z.string().max(300);
const verb = z.string().max(32);
const measured = { question: verb, column: z.string().max(32) };
const conditions = z
  .array(
    z.strictObject({
      ...measured,
      is: z.enum(['>=', '<=', '>', '<', '=', 'exists']),
      value: z.number(),
      match: z.record(verb, word).optional(),
      rows: z.enum(['all', 'none']).optional(),
    }),
  )
  .max(WORDS_MAX);
const needs = z.array(word).max(WORDS_MAX);
const names = z.array(word).max(1_000);

const timing = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('once'), at: z.int().min(0).max(Date.UTC(9999, 0)) }),
  z.strictObject({
    kind: z.literal('interval'),
    minutes: z.int().min(SCHEDULE_LIMITS.minutesMin).max(SCHEDULE_LIMITS.minutesMax),
  }),
  z.strictObject({
    kind: z.literal('days'),
    days: z.array(z.enum(WEEKDAYS)).min(1).max(WEEKDAYS.length),
    at: z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/),
  }),
]);

const step = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('schedule'), timing }),
  z.strictObject({
    kind: z.literal('query'),
    needs,
    on: names,
    except: names.optional(),
    without: needs.optional(),
    anyOf: z
      .array(z.strictObject({ needs, on: names }))
      .min(1)
      .max(WORDS_MAX)
      .optional(),
  }),
  z.strictObject({ kind: z.literal('scatter'), questions: z.array(verb).min(1).max(BUILT_IN.questions.length) }),
  z.strictObject({ kind: z.literal('gather') }),
  z.strictObject({
    kind: z.literal('filter'),
    conditions,
    anyOf: z
      .array(z.strictObject({ on: names, conditions }))
      .min(1)
      .max(WORDS_MAX)
      .optional(),
  }),
  z.strictObject({
    kind: z.literal('rank'),
    ...measured,
    order: z.enum(['top', 'bottom']),
    count: z.int().min(1),
    of: z.literal('rows').optional(),
  }),
  z.strictObject({ kind: z.literal('synthesize'), as: z.enum(['table', 'count', 'anomalies', 'presence']) }),
  z.strictObject({ kind: z.literal('act'), action: verb, words: z.array(word).max(WORDS_MAX) }),
  z.strictObject({ kind: z.literal('tell'), if: z.enum(['failed', 'odd', 'any']), conditions }),
]);

function graphOf(verbsFor: (steps: Graph) => Verbs): z.ZodArray<typeof step> {
  return z
    .array(step)
    .max(9)
    .superRefine((steps, context) => {
      const message = graphFault(steps, verbsFor(steps));
      if (message !== undefined) context.addIssue({ code: 'custom', message });
    });
}

/** The schema of a plan: well-formed steps that pass the type check. */
export const checkedGraph = graphOf(() => BUILT_IN);

/**
 * The schema of a plan that can be stored as a schedule. It accepts any query name, so that the plan stays readable
 * when the plugin of its query is removed.
 */
export const scheduledGraph = graphOf(assumingInstalled).refine((steps) => steps[0]?.kind === 'schedule', {
  error: 'expected a schedule, then each step once',
});
