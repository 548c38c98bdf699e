/** Has the standbys read their copies when the holder's is damaged, so that `status` offers no copy that is damaged too. */
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { isOnline, type Parts } from '../sets/parts.ts';

export class StandbyChecks {
  readonly #parts: Parts;
  /** For each set with a damaged holder here, the standbys that were asked, and whether each one's check has ended. */
  readonly #hasEnded = new WeakMap<LocalSet, Map<string, boolean>>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /**
   * Starts the checks that are due, and returns whether any is still running. A standby that needs longer than a move
   * would wait counts as checked, and reports its damage when it finds it.
   */
  areRunning(set: LocalSet): boolean {
    const { service, record, self, damage } = set;
    if (damage.length === 0 || record.holder !== self) {
      this.#hasEnded.delete(set);
      return false;
    }
    const hasEnded = this.#hasEnded.getOrInsertComputed(set, () => new Map());
    for (const node of record.standbys.filter((each) => !hasEnded.has(each) && isOnline(this.#parts, each))) {
      hasEnded.set(node, false);
      const end = (): void => void hasEnded.set(node, true);
      this.#parts.platform.rpc
        .call(node, 'volumes.verify-here', { service }, { timeoutMs: LIMITS.verifyBeforeMoveMs })
        .then(end, end);
    }
    return hasEnded.values().some((each) => !each);
  }
}
