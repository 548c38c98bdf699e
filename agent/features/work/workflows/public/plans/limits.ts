/** Limits of schedules. Those of their runs are the limits of workflows. */
import { SECOND } from '#core/time/time.ts';

export const SCHEDULE_LIMITS = {
  /** Schedules in a mesh; a further one is refused. */
  schedulesMax: 50,
  /** The shortest interval, in minutes. */
  minutesMin: 1,
  /** The longest interval, in minutes. Rarer schedules name a day and a time. */
  minutesMax: 1_440,
  /** Days that are searched for the next time. */
  daysAhead: 8,
  /** Extra time for a node to answer a scheduled question. */
  slackMs: 3 * SECOND,
  /** Characters of a sentence in a request to the voters. */
  reasonCharactersMax: 160,
  /** Characters of a stored sentence. */
  sentenceCharactersMax: 500,
  /** Characters of the result of a run. */
  textCharactersMax: 500,
  /** Obsolete bytes in a node's file of schedules before it is rewritten. */
  wasteBytesMax: 64 * 1024,
} as const;
