/**
 * Counts each peer's activities until the observer takes the totals. This is the only Sentinel code that runs for each
 * call.
 */
import type { ActivityDetails, ActivityKind } from '#agent/platform/contract/activity.ts';
import type { Tally } from './activity-profile.ts';

export class ActivityCounter {
  readonly #byPeer = new Map<string, Tally[]>();

  add(
    from: string,
    kind: ActivityKind,
    { count = 1, operator, harmsOthers = false, hasExcuse = false }: ActivityDetails,
  ): void {
    if (count <= 0) return;
    const tallies = this.#byPeer.get(from) ?? [];
    let tally = tallies.find((each) => each.kind === kind && each.operator === (operator ?? null));
    if (tally === undefined) {
      tally = { kind, operator: operator ?? null, count: 0, harmful: 0, excused: 0 };
      this.#byPeer.set(from, [...tallies, tally]);
    }
    tally.count += count;
    if (harmsOthers) tally[hasExcuse ? 'excused' : 'harmful'] += count;
  }

  /** Removes and returns the peer's tallies. */
  take(from: string): readonly Tally[] {
    const tallies = this.#byPeer.get(from) ?? [];
    this.#byPeer.delete(from);
    return tallies;
  }

  clear(): void {
    this.#byPeer.clear();
  }
}
