import { expect, test } from 'vitest';
import { operations } from './operations.ts';

test('a request updates at most three remote devices', () => {
  const nodes = 'abcdefg'.split('');
  const batch = (done, remote) => operations[0].nextStep({ nodes }, { done, remote: [...remote] }).step.join('');
  expect([batch(0, ''), batch(0, 'bcdfg'), batch(5, 'bcdfg')]).toEqual(['abcdefg', 'abcde', 'fg']);
});
