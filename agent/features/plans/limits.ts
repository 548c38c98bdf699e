/** Bounds of schedules. */
import { HOUR, MINUTE, SECOND } from '#core/time/time.ts';

export const SCHEDULE_LIMITS = {
  /** Schedules that one node keeps; a further one is refused. */
  schedulesMax: 50,
  /** The shortest interval, in minutes; a shorter one is asked back for. */
  minutesMin: 1,
  /** The longest interval, in minutes; what is rarer has a day and a time of day. */
  minutesMax: 1_440,
  /** Days that are searched for the next time; every day of the week is among them. */
  daysAhead: 8,
  /** An order is still carried out so long after its time, where the agent or the machine was off; later it is left out, and that is told. What only asks is made up for whenever the agent is back. */
  lateActMsMax: 15 * MINUTE,
  /** A clock that was set back by less makes nothing run twice; one that was set back by more was wrong before, and counts from now on. */
  setBackMsMax: HOUR,
  /** After the agent's start, the others are given so long to be there before something runs. */
  settleMs: 10 * SECOND,
  /** The clock is looked at so often at least, because it may be set, and machines sleep. */
  lookMs: 30 * SECOND,
  lookMsMin: 20,
  /** Schedules that run at one time, without orders that are with the mesh; the others of the same minute wait. */
  runningMax: 4,
  /** How long an order of a schedule is followed; what has not ended by then counts as failed. */
  orderMsMax: 2 * HOUR,
  pollMs: SECOND,
  /** What nodes may take for an answer beyond the time of the question. */
  slackMs: 3 * SECOND,
  /** Of the sentence, with the request to the mesh. */
  reasonCharactersMax: 160,
  /** Characters of a sentence that is kept beside its plan, and of what a run is told with. */
  sentenceCharactersMax: 500,
  textCharactersMax: 500,
  /** What is no news (a run that ended like the one before) is on the disk after so long; a power cut costs that much of it. */
  writtenMsMax: HOUR,
  /** Bytes of the file that may count no more before it is written anew. */
  wasteBytesMax: 64 * 1024,
} as const;
