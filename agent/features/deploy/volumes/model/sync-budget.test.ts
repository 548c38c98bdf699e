import { expect, test } from 'vitest';
import { DAY, MINUTE } from '#core/time/time.ts';
import { SyncBudget } from './sync-budget.ts';

const SSD = 2_000;
const CARD = 20_000;

/** Returns how many rounds of these saves the budget pays for. */
function paid(windowMs, { saves, everyMs, roundsPerSave }) {
  const budget = new SyncBudget();
  const times = Array.from(
    { length: saves * roundsPerSave },
    (_, round) => Math.floor(round / roundsPerSave) * everyMs,
  );
  return times.filter((at) => budget.take(at, windowMs)).length;
}

test('SSDs afford a save of four syncs every 5 s, and cards 500 a day', () => {
  expect(paid(SSD, { saves: 1_000, everyMs: 5_000, roundsPerSave: 4 })).toBe(4_000);
  expect(paid(CARD, { saves: 500, everyMs: DAY / 500, roundsPerSave: 4 })).toBe(2_000);
});

test('an import gets only a few rounds, and a busy app on a card a few thousand a day', () => {
  expect(paid(SSD, { saves: 1, everyMs: 0, roundsPerSave: 10_000 })).toBe(10);
  expect(paid(CARD, { saves: DAY / 5_000, everyMs: 5_000, roundsPerSave: 1 })).toBeLessThan(3_000);
});

test('there is room again a minute after an import, which is not yet usual', () => {
  const budget = new SyncBudget();
  budget.observe(0, 2_000, 10_000, SSD);
  budget.observe(MINUTE - 2_000, MINUTE - 2_000, 1, SSD);
  expect([budget.hasRoom(MINUTE - 2_000, SSD), budget.isUsuallyExceeded]).toEqual([false, false]);
  budget.observe(MINUTE, 2_000, 1, SSD);
  expect(budget.hasRoom(MINUTE, SSD)).toBe(true);
  for (let minute = 2; minute < 15; minute += 1) budget.observe(minute * MINUTE, MINUTE, 1_000, SSD);
  expect(budget.isUsuallyExceeded).toBe(true);
});
