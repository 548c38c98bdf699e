import { expect, test } from 'vitest';
import { DAY } from '#core/time/time.ts';
import { recordId } from './version.ts';
import { versionAt } from './history.ts';

const day = (number) => Date.UTC(2026, 0, 1) + number * DAY;

/** The versions that a single node writes while its clock shows these days, newest first. */
function written(...days) {
  const versions = [];
  for (const label of days) {
    const previousAt = versions[0]?.storedAt;
    versions.unshift({
      label,
      version: recordId(day(label), '0'.repeat(20)),
      storedAt: Math.max(day(label), (previousAt ?? 0) + 1),
      previousAt,
    });
  }
  return versions;
}

function at(versions, time, now) {
  const { version, whyUnknown } = versionAt(versions, day(time), day(now));
  return version?.label ?? whyUnknown;
}

test('a missing version is not replaced by an earlier one', () => {
  const versions = written(1, 3, 5).filter(({ label }) => label !== 3);
  expect([0, 2, 4, 6].map((time) => at(versions, time, 9))).toEqual([
    undefined,
    1,
    expect.stringContaining('expired'),
    5,
  ]);
});

test('a write with a clock in the future hides no later version', () => {
  const versions = written(1, 40, 3, 5);
  expect([0, 2, 4, 6].map((time) => at(versions, time, 9))).toEqual([
    undefined,
    expect.stringContaining('in the future'),
    3,
    5,
  ]);
  expect([2, 4, 41].map((time) => at(versions, time, 50))).toEqual([
    1,
    expect.stringContaining('a clock was wrong'),
    5,
  ]);
});

test('a write with a clock in the past does not stand for an earlier time', () => {
  for (const wrong of [-20_000, 0]) expect(at(written(1, 3, wrong), 2, 9)).toBe(1);
});
