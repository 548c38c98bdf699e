import { expect, test } from 'vitest';
import { TIMING_PROFILES, timingFaults } from '../config/timing.ts';
import { StallWatch } from './stall-watch.ts';

function slackAfter(gapMs, { profile = 'adaptive', term = 1, laterMs = 0 } = {}) {
  const watch = new StallWatch(TIMING_PROFILES[profile]);
  watch.heard('a', 1, 0);
  watch.heard('a', term, gapMs);
  return watch.slackMs(gapMs + laterMs);
}

test('a stall extends the timeout to twice its length, up to a limit and for ten minutes', () => {
  expect(timingFaults(TIMING_PROFILES.adaptive)).toEqual([]);
  expect([300, 1_000, 2_000, 4_000].map((gap) => slackAfter(gap))).toEqual([0, 500, 2_500, 3_500]);
  expect(slackAfter(2_000, { laterMs: 600_000 })).toBe(0);
});

test('outages, elections and fixed profiles extend nothing', () => {
  expect([slackAfter(60_000), slackAfter(2_000, { term: 2 }), slackAfter(900, { profile: 'lan' })]).toEqual([0, 0, 0]);
});
