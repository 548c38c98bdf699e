import { expect, test } from 'vitest';
import { spareOf, withoutJitter } from './spare.ts';

test.each([
  ['is counted back from the last contact', 62_000, 940_000, { at: 938_000, behindMs: 2_000 }],
  ['is unknown after a restart of the standby', null, 940_000, { at: 7 }],
  ['is unknown while the holder is online', 62_000, null, { at: 938_000 }],
  ['is unknown if the contact preceded this agent', 200_000, 801_000, { at: 800_000 }],
  ['is unknown if the standby heard the holder for longer', 10_000, 940_000, { at: 990_000 }],
])('the lag of a copy %s', (_, ageMs, lastSeen, expected) => {
  const spare = spareOf({ node: 'shed', ageMs, newest: { at: 7 } }, { wall: 1_000_000, mono: 100_000 }, lastSeen);
  expect(spare).toEqual({ kind: 'copy', node: 'shed', ...expected });
});

test.each([
  ['the jitter of the network', { at: 10_300, behindMs: 700 }, true],
  ['a newer copy', { at: 15_000, behindMs: 1_000 }, false],
  ['a later contact with the holder', { behindMs: 9_000 }, false],
  ['a lag that is no longer known', { behindMs: undefined }, false],
  ['another standby', { node: 'porch' }, false],
])('after %s, the age stays: %j %s', (_, difference, stays) => {
  const earlier = { kind: 'copy', node: 'shed', at: 10_000, behindMs: 1_000 };
  const measured = { ...earlier, ...difference };
  expect(withoutJitter(earlier, measured)).toBe(stays ? earlier : measured);
});
