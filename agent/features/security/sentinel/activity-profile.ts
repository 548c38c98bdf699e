/** Tracks the requests that one peer makes to this node, learns their usual volume, and notices new behaviour. Pure. */
import type { ActivityKind } from '#agent/platform/contract/activity.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';
import type { ActivityRecord, Notice } from './model.ts';
import { RecentSum } from './recent.ts';

export interface Tally {
  readonly kind: ActivityKind;
  readonly operator: string | null;
  count: number;
  /** How many of the counted requests deleted or replaced another node's data. */
  harmful: number;
  /**
   * How many requests deleted or replaced another node's data with a claimed purpose. They are not part of `harmful`.
   */
  excused: number;
}

const HOUR_MS = 3_600_000;
const HOUR_WINDOWS = 60 * LIMITS.minute;

/**
 * Returns an empty activity record. Set `isRelearning` if the peer has a past that this node has no record of, so that
 * nothing counts as new for a while.
 */
export function emptyActivity(isRelearning: boolean): ActivityRecord {
  return { busiestHour: {}, relearningWindows: isRelearning ? LIMITS.relearningWindows : 0, notices: [], hours: [] };
}

export class ActivityProfile {
  readonly #record: ActivityRecord;
  #thisHour = new Map<ActivityKind, number>();
  #harm = new RecentSum(LIMITS.activityWindows);
  #anyHarm = new RecentSum(LIMITS.activityWindows);
  #refusals = new RecentSum(LIMITS.activityWindows);
  #refusedIn = -1;
  #index = 0;

  /** Creates a profile that updates `record` in place. */
  constructor(record: ActivityRecord) {
    this.#record = record;
  }

  /** How many stored files of other nodes the peer deleted or overwrote in the last ten minutes. */
  get harm(): number {
    return this.#harm.at(this.#index);
  }

  /** How many of the peer's requests were refused in the last ten minutes. */
  get refusals(): number {
    return this.#refusals.at(this.#index);
  }

  get wasRefusedInThisWindow(): boolean {
    return this.#refusedIn === this.#index;
  }

  /**
   * Records a tally of activity. Returns a notice if it is the first of its kind, unusually large, or a mass deletion
   * or overwrite; otherwise null. `at` is the wall clock, which only labels the entry.
   */
  add({ kind, operator, count, harmful, excused }: Tally, at: number): Notice | null {
    this.#log(kind, operator, count, at);
    if (operator !== null) return null;
    if (harmful > 0) this.#harm.add(this.#index, harmful);
    const isMass = harmful + excused > 0 && this.#anyHarm.add(this.#index, harmful + excused) > LIMITS.harmMax;
    if (kind === 'refusals') {
      this.#refusals.add(this.#index, count);
      this.#refusedIn = this.#index;
    }
    const record = this.#record;
    const seen = (this.#thisHour.get(kind) ?? 0) + count;
    this.#thisHour.set(kind, seen);
    const busiest = record.busiestHour[kind];
    record.busiestHour[kind] ??= seen;
    if (isMass && !record.notices.some(({ cause }) => cause === 'harm')) return { kind, cause: 'harm' };
    if (record.relearningWindows > 0 || record.notices.some((notice) => notice.kind === kind)) return null;
    if (busiest === undefined) return { kind, cause: 'first' };
    return seen > Math.max(LIMITS.volumeMin, LIMITS.volumeFactor * busiest) ? { kind, cause: 'volume' } : null;
  }

  raise(notice: Notice): void {
    const others = this.#record.notices.filter(({ kind }) => kind !== notice.kind);
    this.#record.notices = [
      ...others,
      { ...notice, windowsLeft: notice.cause === 'harm' ? LIMITS.harmNoticeWindows : LIMITS.noticeWindows },
    ];
  }

  endWindow(): void {
    const record = this.#record;
    this.#index += 1;
    if (record.relearningWindows > 0) record.relearningWindows -= 1;
    if (record.notices.length > 0)
      record.notices = record.notices.filter((notice) => {
        notice.windowsLeft -= 1;
        return notice.windowsLeft > 0;
      });
    if (this.#index % HOUR_WINDOWS === 0) this.learn();
  }

  /** Ends the current hour, and updates the peer's busiest hour for each kind of activity. */
  learn(): void {
    const { busiestHour } = this.#record;
    for (const [kind, count] of this.#thisHour) busiestHour[kind] = Math.max(busiestHour[kind] ?? 0, count);
    this.#thisHour = new Map();
  }

  /**
   * Clears the peer's notices and recent counts, because the owner has released it. Its activity stays listed and
   * counts as usual from now on.
   */
  release(): void {
    this.learn();
    this.#record.notices = [];
    this.#harm = new RecentSum(LIMITS.activityWindows);
    this.#anyHarm = new RecentSum(LIMITS.activityWindows);
    this.#refusals = new RecentSum(LIMITS.activityWindows);
  }

  #log(kind: ActivityKind, operator: string | null, count: number, at: number): void {
    const { hours } = this.#record;
    const entry = hours.findLast((each) => each.kind === kind && each.operator === operator);
    if (entry !== undefined && at >= entry.from && at - entry.from < HOUR_MS)
      Object.assign(entry, { count: entry.count + count, until: at });
    else hours.push({ kind, operator, count, from: at, until: at });
    if (hours.length <= LIMITS.activityEntriesMax) return;
    // Drop the oldest entry of the most frequent kind, so that routine work does not displace a rare deletion.
    const [longest = []] = [...Map.groupBy(hours, (each) => `${each.kind} ${each.operator}`).values()].sort(
      (a, b) => b.length - a.length,
    );
    this.#record.hours = hours.filter((each) => each !== longest[0]);
  }
}
