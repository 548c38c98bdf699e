/** Measures a drill from another node: the pauses between test writes, and when the target goes down and returns. */
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Plan, Report } from './contract.ts';
import { DRILL_LIMITS as LIMITS } from './limits.ts';

/** The measured milliseconds of a drill's checks. A check that is missing or null was not observed. */
export type Times = Partial<Record<Plan['targets'][number]['name'], number | null>>;

export async function observeFailure({ store, members, signal }: Platform, { fault, node }: Plan): Promise<Times> {
  const { incarnation } = members.find(node.aid);
  const begin = systemClock.mono() + LIMITS.leadMs;
  const end = begin + (fault === 'kill-leader' ? 0 : LIMITS.faultMs);
  const measured: Record<'writes' | 'detection' | 'recovery', number | null> = {
    writes: null,
    detection: null,
    recovery: fault === 'slow-disk' ? 0 : null,
  };
  const isOverdue = (): boolean => systemClock.mono() > end + LIMITS.recoveryMs;

  const watchTarget = async (): Promise<void> => {
    while (!isOverdue() && (systemClock.mono() < end || measured.recovery === null)) {
      await systemClock.sleep(LIMITS.probeMs, { signal });
      const now = systemClock.mono();
      const target = members.find(node.aid);
      if (now > begin && target.liveness === 'down') measured.detection ??= now - begin;
      const isBack =
        target.liveness === 'up' &&
        target.link === 'open' &&
        (fault !== 'kill-leader' || target.incarnation !== incarnation);
      if (now > end && isBack) measured.recovery ??= now - end;
    }
  };
  const write = async (): Promise<void> => {
    let writtenAt = begin;
    let longestMs = 0;
    await systemClock.sleep(LIMITS.leadMs - 2 * LIMITS.probeMs, { signal });
    while (!isOverdue()) {
      const isLast = systemClock.mono() > end && measured.recovery !== null;
      try {
        await store.put('probe', null);
        longestMs = Math.max(longestMs, systemClock.mono() - writtenAt);
        writtenAt = systemClock.mono();
        if (isLast) {
          measured.writes = longestMs;
          return;
        }
      } catch (error) {
        if (!isFault(error)) throw error;
      }
      await systemClock.sleep(LIMITS.probeMs, { signal });
    }
  };
  await Promise.all([watchTarget(), write()]);
  return measured;
}

export function resultsOf({ targets }: Plan, measured: Times): Report['results'] {
  return targets.map((target) => {
    const ms = measured[target.name] ?? null;
    return { ...target, measuredMs: ms === null ? null : Math.round(ms), met: ms !== null && ms <= target.promisedMs };
  });
}
