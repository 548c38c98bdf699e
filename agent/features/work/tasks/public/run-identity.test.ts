import { expect, test } from 'vitest';
import { identifyRun } from './run-identity.ts';

const order = { command: ['sh', '-c', "echo it's; id", 'A=b'], environment: { LD_X: 'two words' } };

test('an approver can tell the variables and the arguments of a command apart', () => {
  expect(identifyRun(order, 3).command).toBe(`LD_X='two words' sh -c 'echo it'\\''s; id' 'A=b'`);
});

test('a mesh that is not finalized gets the command without quotes', () => {
  expect(identifyRun(order, 2)).toEqual({
    command: "sh -c echo it's; id A=b LD_X=two words",
    digest: identifyRun(order, 3).digest,
  });
});
