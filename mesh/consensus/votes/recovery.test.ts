import { expect, test } from 'vitest';
import { VoteRecovery } from './recovery.ts';

/** Whether `self` may vote after these answers; one letter a server. */
function isDone(voters: string, learners: string, answered: string, { isLate = true, promote = true } = {}): boolean {
  const recovery = new VoteRecovery();
  for (const from of answered) recovery.take(from, 1);
  const config = {
    voters: voters.split(''),
    learners: learners.split('').map((id) => ({ id, promote, incarnation: 1 })),
    quorum: null,
  };
  return recovery.check(config, 's', isLate);
}

test('C-65: a learner that is to get a vote stands in for one voter that has not answered in time', () => {
  expect(isDone('ab', 's', 'b')).toBe(true);
  expect(isDone('a', 'bs', 'b')).toBe(true);
  expect(isDone('ab', 's', 'b', { isLate: false }), 'the other one may yet answer').toBe(false);
  expect(isDone('ab', 's', 'b', { promote: false }), 'it is to get none').toBe(false);
  expect(isDone('a', 'bs', ''), 'no quorum of the three').toBe(false);
  expect(isDone('ab', 'cds', 'cd'), 'not for two voters').toBe(false);
  expect(isDone('as', 'b', 'b'), 'a voter asks voters').toBe(false);
});
