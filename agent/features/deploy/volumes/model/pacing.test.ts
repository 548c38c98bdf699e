import { expect, test } from 'vitest';
import { HOUR } from '#core/time/time.ts';
import { isRecent } from '../lease/choices.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import { BudgetShares, OVERHEAD_BYTES, SnapshotPacer, snapshotWindowMs } from './pacing.ts';

/** Half a day on a card, whose volumes change at these intervals in seconds. */
function run(intervals) {
  const shares = new BudgetShares();
  const volumes = intervals.map((seconds) => ({ seconds, pacer: new SnapshotPacer(), waitedMs: 0 }));
  let bytesPerDay = 0;
  for (let now = 0; now < 12 * HOUR; now += LIMITS.roundMs) {
    const windowMs = shares.windowMs(now);
    for (const [index, volume] of volumes.entries()) {
      if (now % (1_000 * volume.seconds) === 0) volume.changedAt ??= now;
      if (volume.changedAt === undefined) {
        volume.pacer.onUnchanged(now);
        continue;
      }
      const payer = volume.pacer.onChanged(now, windowMs);
      if (payer === null || (payer === 'reserve' && !shares.takeReserve(now))) continue;
      volume.pacer.onTaken(now);
      shares.charge(index, 'snapshot', now);
      bytesPerDay += 2 * OVERHEAD_BYTES.snapshot;
      volume.waitedMs = Math.max(volume.waitedMs, now - volume.changedAt);
      volume.changedAt = undefined;
    }
  }
  return { bytesPerDay, volumes };
}

test.each([
  [1, 2],
  [10, 4],
  [20, 60],
])('%i volumes that change every %i s keep to the budget, and delay no rare change', (count, seconds) => {
  const { bytesPerDay, volumes } = run([1_800, ...Array(count).fill(seconds)]);
  expect(bytesPerDay / LIMITS.cardBytesPerDay).toSatisfy((share) => share > 0.5 && share < 1.05);
  expect(volumes[0].waitedMs).toBe(0);
});

test.each([
  [2_000, [2_000, 60_000], 2_000],
  [2_000, [30_000, 60_000], 60_000],
  [30_000, [2_000], 30_000],
])(
  'a holder that affords %i ms, with standbys that afford %o, takes snapshots every %i ms',
  (own, others, expected) => {
    expect(snapshotWindowMs(own, others)).toBe(expected);
  },
);

test('the age at which a copy may take over follows its window', () => {
  const copies = [{ ageMs: 100_000 }, { ageMs: 100_000, windowMs: 90_000 }, { ageMs: 150_000, windowMs: 90_000 }];
  expect(copies.map(isRecent)).toEqual([false, true, false]);
});

test.each([
  [60, [0, 2, 4, 6, 8, 10, 14, 18, 24, 30, 38, 48]],
  [6, [0, 2, 4, 6, 8]],
])('after %i quiet seconds, a minute of writing gets snapshots at %j', (quiet, expected) => {
  const pacer = new SnapshotPacer();
  const taken = [];
  pacer.onUnchanged(-1_000 * quiet);
  for (let now = 0; now < 60_000; now += LIMITS.roundMs) {
    if (pacer.onChanged(now, 80_000) === null) continue;
    pacer.onTaken(now);
    taken.push(now / 1_000);
  }
  expect(taken).toEqual(expected);
});

test('the reserve for bursts is limited', () => {
  const shares = new BudgetShares();
  expect(Array.from({ length: 100 }, () => shares.takeReserve(0)).filter(Boolean)).toHaveLength(60);
});
