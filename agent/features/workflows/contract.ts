/** What the workflows feature offers to clients and other features. */
import * as z from 'zod';
import { scheduledGraph } from '#agent/features/plans/graph-schema.ts';
import { SCHEDULE_LIMITS } from '#agent/features/plans/limits.ts';
import type { Contract } from '#agent/platform/contract.ts';
import { nothing } from '#agent/platform/inputs.ts';
import type { Answers, Draft, ScheduleView } from './schedule.ts';

const scheduleNumber = z.string().regex(/^[0-9a-f]{4,16}$/, { error: 'expected the 16 digits of a schedule, or the first of them' });

export const contract = {
  api: {
    'schedule-draft': {
      summary: 'Preview a schedule.',
      role: 'viewer',
      risk: 'read',
      input: z.strictObject({ steps: scheduledGraph }),
      output: z.custom<Draft>(),
    },
    'schedule-add': {
      summary: 'Add a schedule.',
      role: 'admin',
      risk: 'write',
      input: z.strictObject({ sentence: z.string().max(SCHEDULE_LIMITS.sentenceCharactersMax), steps: scheduledGraph }),
      output: z.custom<ScheduleView>(),
    },
    schedules: {
      summary: 'List schedules.',
      role: 'viewer',
      risk: 'read',
      input: nothing,
      output: z.custom<readonly ScheduleView[]>(),
    },
    schedule: {
      summary: 'One schedule and its last results.',
      role: 'viewer',
      risk: 'read',
      input: z.strictObject({ schedule: scheduleNumber }),
      output: z.custom<{ readonly schedule: ScheduleView; readonly answers: Answers | null }>(),
    },
    'schedule-run': {
      summary: 'Run a schedule now.',
      role: 'admin',
      risk: 'write',
      input: z.strictObject({ schedule: scheduleNumber }),
      output: z.custom<ScheduleView>(),
    },
    'schedule-dismiss': {
      summary: 'Dismiss the notification of a schedule.',
      role: 'user',
      risk: 'write',
      input: z.strictObject({ schedule: scheduleNumber }),
      output: z.custom<ScheduleView>(),
    },
    'schedule-remove': {
      summary: 'Remove a schedule.',
      role: 'admin',
      risk: 'write',
      input: z.strictObject({ schedule: scheduleNumber }),
      output: z.custom<ScheduleView>(),
    },
  },
  events: {
    SCHEDULE_RAN: 'a schedule has run, and its result is another than last time; `robonet schedule show` has all of it',
    SCHEDULE_TELLS: 'what a schedule is to tell of has happened; it stands in the status until a run ends well, or `robonet schedule dismiss`',
    SCHEDULE_FAILED: 'a schedule could not do what it is there for; the event says why, and it tries again at its next time',
    SCHEDULE_MISSED: 'an order of a schedule was left out, because this node was off or asleep at its time',
    SCHEDULES_DAMAGED: 'the file with the schedules was damaged; the event says how many are left. Say again what is missing',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract.ts' {
  interface Contracts {
    workflows: typeof contract;
  }
}
