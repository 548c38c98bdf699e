/**
 * Decides which generations a backup keeps. Pure.
 * A generation expires only when enough newer generations of its own kind exist and enough time has passed. Dates
 * choose the generation that represents a day, week or month, but ages come from `elapsedMs`, which a wrong clock
 * cannot advance quickly.
 */
import * as z from 'zod';
import { DAY, HOUR, type Millis } from '#core/time/time.ts';
import { BACKUP_LIMITS as LIMITS } from './limits.ts';

const periodCount = z.int().min(0).max(LIMITS.keepMax);

export const periods = z
  .object({ daily: periodCount, weekly: periodCount, monthly: periodCount })
  .describe('how many days, weeks and months keep a generation, in addition to `keep`');
export type Periods = z.infer<typeof periods>;

export const DEFAULT_PERIODS: Periods = {
  daily: LIMITS.keepDaily,
  weekly: LIMITS.keepWeekly,
  monthly: LIMITS.keepMonthly,
};

export const historyPolicy = z.object({
  /** How many generations to keep. With `everyMs` this counts the schedule's intervals, and otherwise complete runs. */
  keep: z.int().min(1),
  everyMs: z.number().positive().optional(),
  periods: periods.optional(),
});
export type HistoryPolicy = z.infer<typeof historyPolicy>;

export const runStamp = z.object({
  /**
   * - `scheduled`: the complete run of one interval of a schedule
   * - `manual`: a complete run to a target without a schedule
   * - `extra`: any other complete run
   * - `partial`: a run that could not copy everything
   */
  kind: z.enum(['scheduled', 'manual', 'extra', 'partial']),
  /**
   * The time since the first stamped generation. It never falls, and grows per generation by at most a day or one
   * interval, whichever is longer.
   */
  elapsedMs: z.number(),
});
export type RunStamp = z.infer<typeof runStamp>;

export interface GenerationHead {
  readonly number: number;
  readonly time: Millis | null;
  readonly isFinished: boolean;
  /** The count that `storedKeep` returned when the generation was written. */
  readonly keep: number;
  /**
   * The kind and age of the generation's run. A generation without one counts as `manual`.
   */
  readonly run?: RunStamp | undefined;
}

export interface Run {
  readonly time: Millis;
  /** True if the schedule started the run because its interval had passed. */
  readonly isDue: boolean;
  readonly isComplete: boolean;
}

interface AgedGeneration {
  readonly number: number;
  readonly time: Millis;
  readonly kind: RunStamp['kind'];
  /** How much older this generation is than the newest generation. */
  readonly ageMs: Millis;
}

interface Tier {
  readonly count: number;
  readonly lengthMs: Millis;
  /** Returns a number that is equal for all times within one period. */
  readonly periodOf: (time: Millis) => number;
}

/** The offset that makes weeks begin on Monday. 1 January 1970 was a Thursday. */
const SINCE_MONDAY_MS = 3 * DAY;

const intervals = (count: number, lengthMs: Millis, offsetMs = 0): Tier => ({
  count,
  lengthMs,
  periodOf: (time) => Math.floor((time + offsetMs) / lengthMs),
});

const months = (count: number): Tier => ({
  count,
  lengthMs: 31 * DAY,
  periodOf: (time) => new Date(time).getUTCFullYear() * 12 + new Date(time).getUTCMonth(),
});

const isRegular = ({ kind }: AgedGeneration): boolean => kind === 'scheduled' || kind === 'manual';

/** The stamp for a new generation after `oldestFirst`. */
export function stampOf(oldestFirst: readonly GenerationHead[], policy: HistoryPolicy, run: Run): RunStamp {
  const finished = oldestFirst.filter(({ isFinished }) => isFinished);
  const before = finished.findLast((head) => head.run !== undefined)?.run?.elapsedMs ?? 0;
  // The owner has shortened the retention to free space now, so this run counts as a whole interval, however soon it
  // follows.
  const isShortened = storedKeep(policy) < (finished.at(-1)?.keep ?? 0);
  if (isShortened && run.isDue && run.isComplete && policy.everyMs !== undefined)
    return { kind: 'scheduled', elapsedMs: before + policy.everyMs };
  const step = credibleStep(finished.at(-1)?.time ?? run.time, run.time, policy);
  return { kind: kindOf(finished, policy, run), elapsedMs: before + step };
}

/**
 * Returns a new stamp for the newest generation, if a run that found no change promotes it to a kind that is kept
 * longer.
 */
export function promotionOf(
  oldestFirst: readonly GenerationHead[],
  policy: HistoryPolicy,
  run: Run,
): RunStamp | undefined {
  const stamp = oldestFirst.at(-1)?.run;
  if (stamp?.kind !== 'extra' && stamp?.kind !== 'partial') return undefined;
  const kind = kindOf(oldestFirst, policy, run);
  return kind === 'partial' || kind === stamp.kind ? undefined : { ...stamp, kind };
}

function kindOf(oldestFirst: readonly GenerationHead[], { everyMs }: HistoryPolicy, run: Run): RunStamp['kind'] {
  if (!run.isComplete) return 'partial';
  if (everyMs === undefined) return 'manual';
  if (!run.isDue) return 'extra';
  const last = oldestFirst.findLast((head) => head.isFinished && head.run?.kind === 'scheduled');
  const sinceLast = run.time - (last?.time ?? -Infinity);
  const isRepeated = sinceLast >= 0 && sinceLast < everyMs - Math.min(everyMs / 4, HOUR);
  return isRepeated ? 'extra' : 'scheduled';
}

/**
 * Returns the time between two generations, capped at a day or one interval, because a longer gap may be an outage or a
 * wrong clock.
 */
function credibleStep(from: Millis, to: Millis, { everyMs = 0 }: HistoryPolicy): Millis {
  return Math.min(Math.max(0, to - from), Math.max(DAY, everyMs));
}

/**
 * Returns the numbers of the generations to delete. The newest, the newest finished and the `pinned` generations always
 * stay. Any other unfinished generation is deleted.
 */
export function expired(
  oldestFirst: readonly GenerationHead[],
  policy: HistoryPolicy,
  pinned: ReadonlySet<number> = new Set(),
): number[] {
  const finished = withAges(
    oldestFirst.filter(({ isFinished }) => isFinished),
    policy,
  );
  const { keep, everyMs } = policy;
  const byPolicy = everyMs === undefined ? keptByCount(finished, keep) : keptByTime(finished, { ...policy, everyMs });
  const kept = new Set([...byPolicy, ...finished.slice(-1), ...oldestFirst.slice(-1)].map(({ number }) => number));
  return oldestFirst.map(({ number }) => number).filter((number) => !kept.has(number) && !pinned.has(number));
}

function withAges(oldestFirst: readonly GenerationHead[], policy: HistoryPolicy): AgedGeneration[] {
  const newestFirst: AgedGeneration[] = [];
  let later: GenerationHead | undefined;
  let ageMs = 0;
  for (const head of oldestFirst.toReversed()) {
    const time = head.time ?? 0;
    if (later?.run !== undefined && head.run !== undefined) ageMs += later.run.elapsedMs - head.run.elapsedMs;
    else ageMs += credibleStep(time, later?.time ?? time, policy);
    newestFirst.push({ number: head.number, time, kind: head.run?.kind ?? 'manual', ageMs });
    later = head;
  }
  return newestFirst.reverse();
}

/**
 * Returns the generations to keep without a schedule: the last `keep` complete runs, and one partial run a day between
 * and after them.
 */
function keptByCount(all: readonly AgedGeneration[], keep: number): AgedGeneration[] {
  const complete = all.filter(({ kind }) => kind !== 'partial');
  const oldestKept = complete.at(-keep)?.number ?? 0;
  const daily = keptOfTier(all, intervals(keep, DAY));
  return [...complete.slice(-keep), ...daily.filter(({ kind, number }) => kind === 'partial' && number > oldestKept)];
}

/**
 * Returns the generations that a schedule keeps. Each tier is applied twice: to the regular generations alone, so that
 * no other kind displaces them, and to all generations, which fills gaps.
 */
function keptByTime(all: readonly AgedGeneration[], policy: HistoryPolicy & { everyMs: Millis }): AgedGeneration[] {
  const { daily = 0, weekly = 0, monthly = 0 } = policy.periods ?? {};
  const runs = intervals(policy.keep, policy.everyMs);
  const tiers = [runs, intervals(daily, DAY), intervals(weekly, 7 * DAY, SINCE_MONDAY_MS), months(monthly)];
  const regular = all.filter(isRegular);
  const extra = all.filter((each) => each.kind === 'extra' && isWithin(runs, each));
  return [
    ...lastOf(regular, runs),
    ...tiers.flatMap((tier) => [...keptOfTier(regular, tier), ...keptOfTier(all, tier)]),
    ...extra.slice(-Math.min(policy.keep, LIMITS.keepExtraMax)),
  ];
}

/**
 * Returns the generations that a tier keeps: the first of each period, unless a later generation of that period is of a
 * better kind (regular over extra over partial).
 */
function keptOfTier(generations: readonly AgedGeneration[], tier: Tier): AgedGeneration[] {
  const rankOf = (each: AgedGeneration): number => (isRegular(each) ? 2 : Number(each.kind === 'extra'));
  const chosen: AgedGeneration[] = [];
  for (const generation of generations) {
    const last = chosen.at(-1);
    // A clock that was set back passes through the same dates again.
    const isSamePeriod =
      last !== undefined &&
      tier.periodOf(last.time) === tier.periodOf(generation.time) &&
      last.ageMs - generation.ageMs < tier.lengthMs;
    if (!isSamePeriod) chosen.push(generation);
    else if (rankOf(generation) > rankOf(last)) chosen[chosen.length - 1] = generation;
  }
  return lastOf(chosen, tier);
}

function lastOf(generations: readonly AgedGeneration[], tier: Tier): AgedGeneration[] {
  return generations.filter((each, index) => index >= generations.length - tier.count || isWithin(tier, each));
}

/**
 * Whether a generation is young enough for the tier. The span is shortened by half a day or interval, so that a
 * slightly early run keeps no more than the count.
 */
function isWithin({ count, lengthMs }: Tier, { ageMs }: AgedGeneration): boolean {
  return ageMs < count * lengthMs - Math.min(lengthMs, DAY) / 2;
}

/**
 * Returns the `keep` that generations and schedules store: a count that covers all that the policy keeps.
 */
export function storedKeep(policy: HistoryPolicy): number {
  return policy.periods === undefined ? policy.keep : LIMITS.keepMax;
}

/** Whether `next` lets generations expire that `former` keeps. */
export function isShorter(next: HistoryPolicy, former: HistoryPolicy): boolean {
  const spanOf = ({ keep, everyMs = DAY }: HistoryPolicy): number => keep * everyMs;
  return spanOf(next) < spanOf(former) || (next.periods === undefined && former.periods !== undefined);
}

/** Describes a retention policy in words that complete the phrase "keeping …". */
export function describePolicy({ keep, everyMs = DAY, periods: kept }: HistoryPolicy): string {
  const runs = `${keep} ${keep === 1 ? 'generation' : 'generations'}`;
  if (kept === undefined) return runs;
  const byPeriod = `${kept.daily} daily, ${kept.weekly} weekly and ${kept.monthly} monthly`;
  return everyMs >= DAY && keep <= kept.daily ? `${byPeriod} generations` : `${runs}, and ${byPeriod} ones`;
}
