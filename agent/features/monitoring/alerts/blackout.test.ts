import { expect, test } from 'vitest';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import { findBlackout } from './blackout.ts';

const NOW = Date.UTC(2026, 5, 1, 12);
const node = (name, rest = {}) => ({ aid: name, name, liveness: 'up', capabilities: {}, conditions: [], ...rest });
const run = (uptimeMs, rest = {}) => ({
  report: { wall: NOW, uptimeMs, meshUptimeMs: uptimeMs, previousRun: { isClean: false, at: NOW - HOUR }, ...rest },
});
const find = (members, checks) => findBlackout(members, new Map(Object.entries(checks)))?.summary;
const pis = [node('a'), node('b')];

test('a power cut of all nodes that stay on is a blackout, also if a laptop ran through it', () => {
  expect(
    find([...pis, node('laptop', { capabilities: { sleeps: true } })], {
      a: run(MINUTE),
      b: run(2 * MINUTE),
      laptop: run(9 * HOUR),
    }),
  ).toBe(
    'The whole mesh was down (blackout): the nodes lost power or crashed after 2026-06-01 11:00:00Z, and b came back at 2026-06-01 11:58:00Z.',
  );
});

test('crashes one after the other, a restart and a first start are none', () => {
  expect(find(pis, { a: run(MINUTE), b: run(2 * MINUTE, { meshUptimeMs: 9 * HOUR }) })).toBeUndefined();
  expect(
    find([node('a')], { a: run(MINUTE, { previousRun: { isClean: true, at: NOW - 2 * MINUTE } }) }),
  ).toBeUndefined();
  expect(find([node('a')], { a: run(MINUTE, { previousRun: null }) })).toBeUndefined();
});

test.each([2 * MINUTE, 5 * MINUTE + 2_000])(
  'separate crashes after a restart of all nodes are no blackout, with a last write %i ms ago',
  (ageMs) => {
    const crashed = run(MINUTE, { meshUptimeMs: 5 * MINUTE, previousRun: { isClean: false, at: NOW - ageMs } });
    const stayed = run(5 * MINUTE, { previousRun: { isClean: true, at: NOW - 5 * MINUTE - 3_000 } });
    expect(find([...pis, node('c')], { a: crashed, b: stayed, c: crashed })).toBeUndefined();
  },
);

test('an orderly restart of all nodes is no blackout, even if one was killed and another has a wrong clock', () => {
  const stopped = (wall) => run(MINUTE, { wall, previousRun: { isClean: true, at: wall - 2 * MINUTE } });
  expect(find([...pis, node('c')], { a: stopped(NOW + 100 * DAY), b: run(MINUTE), c: stopped(NOW) })).toBeUndefined();
});

test('the times are those of the majority', () => {
  const ahead = run(2 * MINUTE, { wall: NOW + 100 * DAY, previousRun: { isClean: false, at: NOW + 99 * DAY } });
  expect(find([...pis, node('c')], { a: ahead, b: run(MINUTE), c: run(MINUTE) })).toContain(
    'after 2026-06-01 11:00:00Z, and a came back at 2026-06-01 11:58:00Z.',
  );
  expect(find(pis, { a: ahead, b: run(MINUTE) })).toMatch(/crashed, and a came back .* ago/);
});

test('a later outage of one node does not change the times', () => {
  const again = run(MINUTE, { meshUptimeMs: 5 * MINUTE, previousRun: { isClean: false, at: NOW - 2 * MINUTE } });
  expect(find(pis, { a: again, b: run(5 * MINUTE) })).toContain(
    'after 2026-06-01 11:00:00Z, and b came back at 2026-06-01 11:55:00Z.',
  );
});

test('the keys do not depend on which node seems to have started first', () => {
  const keys = (a, b) => findBlackout(pis, new Map(Object.entries({ a: run(a), b: run(b) }))).keys;
  expect(keys(MINUTE, MINUTE + 1)).toEqual(keys(MINUTE + 1, MINUTE));
});

test('a node that has not answered is waited for, and named if it stays offline', () => {
  const members = [node('a'), node('b', { liveness: 'down' })];
  expect(find(pis, { a: run(5 * MINUTE), b: { failure: 'refused' } })).toBeUndefined();
  expect(find(members, { a: run(MINUTE) })).toBeUndefined();
  expect(find(members, { a: run(5 * MINUTE) })).toContain('Still offline: b.');
});
