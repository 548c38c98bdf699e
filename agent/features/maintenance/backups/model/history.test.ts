import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import { DEFAULT_PERIODS, describePolicy, expired, storedKeep, promotionOf, stampOf } from './history.ts';

const START = Date.UTC(2027, 0, 10, 3);
const DAILY = { keep: 30, everyMs: DAY, periods: DEFAULT_PERIODS };
const DUE = { isDue: true, isComplete: true };
const MANUAL = { isDue: false, isComplete: true };
const FAILED = { isDue: true, isComplete: false };

class Backup {
  heads = [];

  constructor(policy) {
    this.policy = policy;
  }

  /** Returns the generations that the run deletes. */
  run(time, how = DUE) {
    const run = stampOf(this.heads, this.policy, { time, ...how });
    this.heads.push({
      number: (this.heads.at(-1)?.number ?? 0) + 1,
      time,
      isFinished: true,
      keep: storedKeep(this.policy),
      run,
    });
    const numbers = expired(this.heads, this.policy);
    const deleted = this.heads.filter(({ number }) => numbers.includes(number));
    this.heads = this.heads.filter((head) => !deleted.includes(head));
    return deleted;
  }

  runDaily(from, to, how = DUE) {
    for (let day = from; day < to; day += 1) this.run(START + day * DAY, how);
    return this;
  }

  copy() {
    return Object.assign(new Backup(this.policy), { heads: [...this.heads] });
  }

  days() {
    return this.heads.map(({ time }) => Math.floor((time - START) / DAY));
  }
}

const range = (from, to) => Array.from({ length: to - from }, (_, index) => from + index);
const isScheduled = ({ run }) => run.kind === 'scheduled';
const year = new Backup(DAILY).runDaily(0, 400);
const policies = fc.constantFrom(
  DAILY,
  { keep: 1, everyMs: DAY },
  { keep: 2, everyMs: DAY },
  { keep: 30, everyMs: DAY },
);
const seeded = { seed: 93, numRuns: 25 };

test('a daily schedule keeps 30 days, 8 Mondays and the first of 12 months', () => {
  const dates = year.heads.map(({ time }) => new Date(time));
  expect(year.days().slice(-30)).toEqual(range(370, 400));
  expect(dates.filter((date) => date.getUTCDate() === 1)).toHaveLength(12);
  expect(dates.slice(0, -30).filter((date) => date.getUTCDate() !== 1 && date.getUTCDay() !== 1)).toEqual([]);
  for (const weeks of range(0, 8)) expect(year.days()).toContain(393 - 7 * weeks);
  expect(year.heads.length).toBeLessThanOrEqual(50);
});

test('an explicit count keeps that many intervals, or that many runs without a schedule', () => {
  expect(new Backup({ keep: 3, everyMs: DAY }).runDaily(0, 50).days()).toEqual([47, 48, 49]);
  const byHand = new Backup({ keep: 2 });
  for (const minute of range(0, 5)) byHand.run(START + minute * MINUTE, MANUAL);
  for (const minute of range(5, 50)) byHand.run(START + minute * MINUTE, FAILED);
  expect(byHand.heads.map(({ number }) => number)).toEqual([4, 5, 50]);
});

test('a schedule whose count is lowered frees the space with its first run', () => {
  const backup = new Backup(DAILY).runDaily(0, 3);
  backup.policy = { keep: 1, everyMs: DAY };
  backup.run(START + 2 * DAY + MINUTE);
  expect(backup.heads.map(({ number }) => number)).toEqual([4]);
});

test('no failed or manual run deletes a scheduled generation, whatever its clock says', async () => {
  const runs = fc.array(fc.tuple(fc.integer({ min: -500 * 24, max: 900 * 24 }), fc.constantFrom(MANUAL, FAILED)), {
    maxLength: 80,
    size: 'max',
  });
  await fc.assert(
    fc.property(policies, runs, (policy, later) => {
      const backup = new Backup(policy).runDaily(0, 35);
      const regular = backup.heads.slice(-policy.keep);
      for (const [hours, how] of later) backup.run(START + hours * HOUR, how);
      expect(backup.heads).toEqual(expect.arrayContaining(regular));
    }),
    seeded,
  );
});

test('failed runs for a year delete no weekly or monthly generation', () => {
  const backup = year.copy().runDaily(400, 800, FAILED);
  expect(backup.heads).toEqual(
    expect.arrayContaining(year.heads.filter((head) => new Date(head.time).getUTCDate() === 1)),
  );
  expect(backup.days()).toEqual(expect.arrayContaining(range(370, 400)));
});

test('repeats within an interval delete no scheduled generation, and their number is limited', () => {
  for (const policy of [DAILY, { keep: 1, everyMs: DAY }]) {
    const backup = new Backup(policy).runDaily(0, 35);
    const before = backup.heads.slice(-policy.keep);
    for (const count of range(1, 200)) backup.run(START + 34 * DAY + count * 4 * MINUTE);
    expect(backup.heads).toEqual(expect.arrayContaining(before));
    expect(backup.heads.filter((head) => !isScheduled(head))).toHaveLength(policy.keep);
  }
});

test('while one app fails for weeks, the others still get a generation a day', () => {
  const backup = new Backup(DAILY).runDaily(0, 30);
  for (const count of range(30 * 6, 70 * 6)) backup.run(START + count * 4 * HOUR, FAILED);
  expect(backup.days()).toEqual(expect.arrayContaining([...range(0, 30), ...range(40, 70)]));
  expect(backup.heads.length).toBeLessThan(70);
});

test('a wrong clock deletes nothing that the right one would have kept', async () => {
  const offsets = fc.array(
    fc.oneof(fc.constant(0), fc.integer({ min: -20_000, max: 4_000 }), fc.integer({ min: -9, max: 9 })),
    {
      maxLength: 25,
      size: 'max',
    },
  );
  await fc.assert(
    fc.property(offsets, (wrongDays) => {
      const wrong = year.copy();
      const right = year.copy().runDaily(400, 400 + wrongDays.length);
      for (const [index, days] of wrongDays.entries()) wrong.run(START + (400 + index + days) * DAY);
      const kept = wrong.heads.map(({ number }) => number);
      expect(right.heads.map(({ number }) => number).filter((number) => !kept.includes(number))).toEqual([]);
    }),
    seeded,
  );
});

test('the history returns to its size after a wrong clock', () => {
  const backup = year.copy();
  backup.run(START + 5_000 * DAY);
  backup.run(0);
  expect(backup.runDaily(402, 800).heads.length).toBeLessThanOrEqual(50);
});

test('the generations of version 0.4 stay, although they are from one hour', () => {
  const backup = new Backup({ keep: 3, everyMs: DAY });
  backup.heads = range(1, 4).map((number) => ({ number, time: START + number * MINUTE, isFinished: true }));
  for (const how of [MANUAL, FAILED, DUE, DUE]) backup.run(START + HOUR, how);
  expect(backup.heads.map(({ number }) => number).slice(0, 3)).toEqual([1, 2, 3]);
});

test('a due run that finds no change makes the newest generation a scheduled one', () => {
  const backup = new Backup(DAILY).runDaily(0, 1);
  backup.run(START + HOUR, MANUAL);
  const kindAt = (time, how) => promotionOf(backup.heads, DAILY, { time, ...how })?.kind;
  expect([kindAt(START + DAY, DUE), kindAt(START + 2 * HOUR, DUE), kindAt(START + DAY, FAILED)]).toEqual([
    'scheduled',
    undefined,
    undefined,
  ]);
});

test('unfinished generations do not count, and only the newest of them and pinned ones stay', () => {
  const heads = [true, true, false, false].map((isFinished, index) => ({ number: index + 1, time: 0, isFinished }));
  expect([expired(heads, { keep: 1 }), expired(heads, { keep: 2 })]).toEqual([[1, 3], [3]]);
  expect(expired(heads, { keep: 1 }, new Set([1]))).toEqual([3]);
});

test('a policy is described by what it keeps', () => {
  expect([DAILY, { keep: 1 }, { ...DAILY, keep: 720, everyMs: HOUR }].map(describePolicy)).toEqual([
    '30 daily, 8 weekly and 12 monthly generations',
    '1 generation',
    '720 generations, and 30 daily, 8 weekly and 12 monthly ones',
  ]);
});
