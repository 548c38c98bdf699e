/** What one peer asks of this node, what is usual for it, and what is new. Pure. */
import type { ActivityKind } from '#agent/platform/contract/activity.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';
import type { ActivityRecord, Notice } from './model.ts';
import { RecentSum } from './recent.ts';

export interface Tally {
  readonly kind: ActivityKind;
  readonly operator: string | null;
  count: number;
  /** Of `count`, those that deleted or replaced another node's data. */
  harmful: number;
  /** The same, but with a claimed purpose. They are not part of `harmful`. */
  excused: number;
}

const HOUR_MS = 3_600_000;
const HOUR_WINDOWS = 60 * LIMITS.minute;

/** `isRelearning`: the peer has a past that this node does not know, so nothing counts as new for a while. */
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

  /** Updates `record` in place. */
  constructor(record: ActivityRecord) {
    this.#record = record;
  }

  /** Other nodes' objects that it deleted or overwrote in the last ten minutes. */
  get harm(): number {
    return this.#harm.at(this.#index);
  }

  /** Its requests that were refused in the last ten minutes. */
  get refusals(): number {
    return this.#refusals.at(this.#index);
  }

  get wasRefusedInThisWindow(): boolean {
    return this.#refusedIn === this.#index;
  }

  /** `at` is the wall clock, which only labels the entry. Returns what is new about this activity, if anything. */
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

  /** Ends the current hour. */
  learn(): void {
    const { busiestHour } = this.#record;
    for (const [kind, count] of this.#thisHour) busiestHour[kind] = Math.max(busiestHour[kind] ?? 0, count);
    this.#thisHour = new Map();
  }

  /** The owner has seen it. What it did stays listed and counts as usual. */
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
    // The most frequent kind gives up its oldest entry, so that routine work does not displace a rare deletion.
    const [longest = []] = [...Map.groupBy(hours, (each) => `${each.kind} ${each.operator}`).values()].sort(
      (a, b) => b.length - a.length,
    );
    this.#record.hours = hours.filter((each) => each !== longest[0]);
  }
}
