/** Limits of schedules. A schedule's runs are subject to the limits of workflows. */
import { SECOND } from '#core/time/time.ts';

export const SCHEDULE_LIMITS = {
  /** The most schedules in a mesh; a further one is refused. */
  schedulesMax: 50,
  /** The shortest interval of a schedule, in minutes. */
  minutesMin: 1,
  /** The longest interval of a schedule, in minutes. Rarer schedules name a day and a time. */
  minutesMax: 1_440,
  /** The number of days that are searched for a schedule's next time. */
  daysAhead: 8,
  /** The extra time that a node gets to answer a scheduled query. */
  slackMs: 3 * SECOND,
  /** The most characters of a schedule's sentence. */
  sentenceCharactersMax: 500,
  /** The most characters kept of the result of a schedule's run. */
  textCharactersMax: 500,
} as const;
