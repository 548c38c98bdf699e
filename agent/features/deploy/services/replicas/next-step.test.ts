import { expect, test } from 'vitest';
import { Wait } from '#agent/features/deploy/volumes/public/wait.ts';
import { Health } from './health.ts';
import { nextStep } from './next-step.ts';

const EVERY_CASE = Object.entries({
  process: ['none', 'assigned', 'other', 'stopping', 'frozen'],
  start: ['none', 'prepared', 'cleared', 'recorded'],
  update: ['none', 'begun', 'marked', 'trial', 'rejected'],
  dataOnTrial: ['none', 'assigned', 'other'],
  keptUpdate: ['none', 'open', 'failed'],
  awaitsChoice: [false, true],
  sparesContainers: [false, true],
  areClientsHeld: [false, true],
  canReturn: [false, true],
  changesVersion: [false, true],
}).reduce(
  (cases, [key, values]) => cases.flatMap((facts) => values.map((value) => ({ ...facts, [key]: value }))),
  [{}],
);

test.each([
  ['undo-data', 'clients reach the running version', (f) => f.process === 'assigned' && !f.areClientsHeld],
  ['check', 'the data can be undone', (f) => f.dataOnTrial !== 'none'],
  ['start', "the data is on another version's trial", (f) => f.dataOnTrial === 'other'],
  ['start', 'a trial was interrupted', (f) => f.dataOnTrial !== 'none' && f.update !== 'marked'],
  ['start', 'the version was rejected', (f) => f.update === 'rejected'],
  ['start', 'the owner has not chosen the data', (f) => f.awaitsChoice && f.update !== 'marked'],
  ['check', 'its update has not passed', (f) => f.keptUpdate !== 'none'],
  [
    'await-choice',
    'the failed version may run',
    (f) => f.keptUpdate !== 'none' && f.process !== 'none' && !f.sparesContainers,
  ],
  ['await-choice', 'the changed containers have not been stopped', (f) => f.keptUpdate === 'open'],
  ['stop-earlier', 'the new version is not prepared', (f) => f.start === 'none'],
  ['mark-data', 'an update has not held its clients', (f) => f.canReturn && f.update === 'none'],
  ['judge', 'the app is frozen', (f) => f.process === 'frozen'],
])('the next step is never %s if %s', (step, _, isForbidden) => {
  const cases = EVERY_CASE.filter((facts) => nextStep(facts) === step);
  expect(cases).not.toEqual([]);
  expect(cases.filter(isForbidden)).toEqual([]);
});

test('a wait becomes overdue also if its reasons alternate, and ends with a start', () => {
  const health = new Health();
  for (const [index, reason] of ['quorum', 'standby', 'quorum'].entries())
    health.wait(new Wait(reason, ''), index * 30_000);
  expect(health.waitAt(61_000)).toEqual({ wait: { reason: 'quorum', remainingMs: -1_000 } });
  health.onStarted();
  expect(health.waitAt(61_000)).toEqual({});
});
