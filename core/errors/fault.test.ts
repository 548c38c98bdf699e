import { expect, test } from 'vitest';
import { afterEarlierSteps, defineErrors, Fault, faultFromReport } from '#core/errors/fault.ts';
import { errorReport } from '#core/node/command-line/report.ts';

const { full: kind } = defineErrors({
  full: {
    code: 'RN-TEST-001',
    title: 'full',
    why: '',
    effect: 'The file is as it was.',
    changedNothing: true,
    next: 'Make room.',
    retry: 'later',
    exit: 75,
  },
});

test('changedNothing belongs to the effect, whatever its words', () => {
  expect(new Fault(kind, 'no room', { next: 'Delete a file.' }).changedNothing).toBe(true);
  expect(new Fault(kind, 'no room', { effect: 'Half was written.' }).changedNothing).toBe(false);
  expect(afterEarlierSteps(new Fault(kind, 'no room'))).toMatchObject({
    code: 'RN-TEST-001',
    effect: 'The earlier steps of this command stay in effect. In the step that failed, the file is as it was.',
    changedNothing: false,
  });
});

test('a report carries the flag', () => {
  const report = errorReport(new Fault(kind, 'no room'));
  expect(faultFromReport(report).changedNothing).toBe(true);
  expect(faultFromReport({ ...report, code: 'RN-CLI-001', changedNothing: false }).changedNothing).toBe(false);
});
