import { expect, test } from 'vitest';
import { finish } from './transfer-output.ts';

test('a report names more failures than a call can take arguments', () => {
  let lines = 0;
  const output = {
    document: () => undefined,
    line: () => undefined,
    complain: (...texts) => {
      lines += texts.length;
    },
  };
  const failed = Array(200_000).fill({ name: 'x', error: 'missing' });
  expect([finish({ output }, { done: [], unchanged: [], failed }, 'restored'), lines]).toEqual([2, 200_000]);
});
