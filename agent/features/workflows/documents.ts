/** What the workflows commands print with `--json`. */
import * as z from 'zod';
import { found, steps } from '#agent/platform/documents/results.ts';
import { documentOf, flag, millis, name, text, wall } from '#agent/platform/documents/shared.ts';

const scheduleFields = {
  id: text.describe('the number of its plan'),
  sentence: text.describe('as it was said; what runs are the steps'),
  steps,
  when: text.describe('in words, by the time of day of this machine'),
  nextAt: wall,
  running: flag,
  last: z
    .strictObject({
      state: z.enum(['well', 'told', 'failed']).describe('`told`: what it is to tell of has happened'),
      text,
      nodes: z.array(name).describe('whom that is about'),
      at: wall,
      tookMs: millis,
    })
    .nullable(),
  told: z.strictObject({ since: wall, text }).nullable().describe('stands in `robonet status` until a run ends well or `schedule dismiss`'),
};

export const documents = {
  schedule: documentOf('schedule', { ...scheduleFields, ...found }).describe(
    '`schedule show`, `schedule run`, `schedule remove`, `schedule dismiss`, `do` with a schedule',
  ),
  schedules: documentOf('schedules', { schedules: z.array(z.strictObject(scheduleFields)) }).describe('`schedule`'),
} as const;
