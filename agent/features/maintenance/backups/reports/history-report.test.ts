import { expect, test } from 'vitest';
import { DAY } from '#core/time/time.ts';
import { historyProblems } from './history-report.ts';
import { hasExpired, withHold } from '../model/holds.ts';
import { withSample } from '../model/space.ts';

const GB = 1024 ** 3;
const schedule = { everyMs: DAY, keep: 30, ended: null, systemDisk: true, excludes: ['a/b/c'] };
const problemsOf = (fields, now = 0, accepted = []) =>
  historyProblems(
    [{ host: 'a', path: '/b', schedule, lastGood: null, lastFailure: null, ...fields }],
    now,
    () => accepted,
  );

test.each([
  ['steady growth', [400, 390, 380, 370], 'full in about 37 days'],
  ['slow growth', [400, 399, 398, 397], undefined],
  ['one large import', [900, 899, 200, 199, 198], undefined],
  ['growth that a prune frees again', [400, 390, 380, 370, 400], undefined],
  ['little room', [90], '90 GiB of 1000 GiB free'],
])('the warning for a disk with %s', (_, freeByDay, text) => {
  let space;
  for (const [day, free] of freeByDay.entries())
    space = withSample({ freeBytes: free * GB, totalBytes: 1_000 * GB }, space, day * DAY);
  expect(problemsOf({ lastGood: { space } })[0]?.text).toEqual(text && expect.stringContaining(text));
});

test('only a schedule with the former default is offered the new one, and its other settings stay', () => {
  const former = { schedule: { ...schedule, hasFormerDefault: true } };
  const [offer] = problemsOf(former);
  expect(offer.remedies[0]).toMatchObject({
    command: 'robonet backup run /b --on a --every 24h --keep-by-time --system-disk',
    input: { keep: 30, systemDisk: true, excludes: ['a/b/c'], periods: { daily: 30, weekly: 8, monthly: 12 } },
  });
  expect([problemsOf({}), problemsOf(former, 0, offer.risks)]).toEqual([[], []]);
});

const lossOn = (day, bytesBefore, bytesAfter) => ({
  ...{ path: '/p', cause: 'bytes', bytesBefore, bytesAfter },
  ...{ generation: day, heldFrom: 0, at: day * DAY, elapsedMs: day * DAY },
});

test('a loss is reported for 35 days or until it is accepted, and the earlier generation is kept for a year', () => {
  const losses = withHold([], lossOn(0, GB, 0));
  const lost = { lastGood: { losses } };
  const [{ risks }] = problemsOf(lost, 34 * DAY);
  expect([problemsOf(lost, 35 * DAY), problemsOf(lost, 0, risks)]).toEqual([[], []]);
  expect([364, 365].map((days) => hasExpired(losses[0], days * DAY))).toEqual([false, true]);
});

test('a restore is offered for a volume, but not for a host path that still holds files', () => {
  const adviceFor = (path) => problemsOf({ lastGood: { losses: withHold([], { ...lossOn(0, GB, 9), path }) } })[0].next;
  expect(adviceFor('notes/data')).toContain('or restore it');
  expect(adviceFor('/p')).toContain('only if it is empty');
});

test('a log that is rotated after a loss neither ends nor displaces its hold', () => {
  let holds = withHold([], lossOn(0, GB, 100));
  for (let day = 1; day < 20; day += 1) holds = withHold(holds, lossOn(day, 9_000, 100));
  expect(holds).toMatchObject([{ generation: 0, isRefilled: false }, { generation: 19 }]);
});

test('a loss that takes more than the cache is not routine', () => {
  const holds = withHold(withHold([], lossOn(0, 3 * GB, GB)), lossOn(2, 3 * GB, GB));
  expect(withHold(holds, lossOn(4, 3 * GB, 0)).map(({ isRoutine }) => isRoutine)).toEqual([false, true, false]);
});
