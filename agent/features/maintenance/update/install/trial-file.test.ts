import { expect, test } from 'vitest';
import { judgeTrial, readTrial, trialText } from './trial-file.ts';

const trial = {
  from: { version: '1.0.0', build: 'aaaa' },
  to: { version: '1.1.0', build: 'bbbb' },
  expected: 'peers',
} as const;
const times = { minMs: 5, maxMs: 100 };

test('the note is read as it was written, with what the gate and the agent added', () => {
  expect(readTrial(trialText(trial))).toEqual({ ...trial, starts: 0, bad: null });
  expect(readTrial(`${trialText(trial)}start\nstart\nbad: no member answers\n`)).toEqual({
    ...trial,
    starts: 2,
    bad: 'no member answers',
  });
  expect(readTrial('')).toBeUndefined();
  expect(readTrial('from 1 a\nto 2 b\nexpects wonders\n')).toBeUndefined();
});

test.each([
  ['peers', { runsMs: 4, isMember: true, peersUp: 1 }, 'open'],
  ['peers', { runsMs: 5, isMember: true, peersUp: 1 }, 'good'],
  ['peers', { runsMs: 99, isMember: true, peersUp: 0 }, 'open'],
  ['peers', { runsMs: 100, isMember: true, peersUp: 0 }, { bad: 'no member of its mesh responds to it' }],
  ['membership', { runsMs: 5, isMember: true, peersUp: 0 }, 'good'],
  ['membership', { runsMs: 100, isMember: false, peersUp: 0 }, { bad: 'it is no longer a member of its mesh' }],
  ['nothing', { runsMs: 5, isMember: false, peersUp: 0 }, 'good'],
] as const)('expecting %s, %j is %j', (expected, progress, verdict) => {
  expect(judgeTrial(expected, progress, times)).toEqual(verdict);
});
