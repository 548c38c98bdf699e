import { expect, test } from 'vitest';
import { canStart } from './gates.ts';

const ask = { approval: 'Go?' };
const run = 'true';

test.each([
  ['right after it', { ask, act: { run, after: ['ask'] } }, false],
  [
    'further on',
    { ask, mid: { run, after: ['ask'], if: 'true' }, other: { run }, act: { run, after: ['mid', 'other'] } },
    false,
  ],
  ['after a conditional one', { ask: { ...ask, if: 'false' }, act: { run, after: ['ask'] } }, false],
  ['beside it', { ask, act: { run } }, true],
  [
    'after a conditional one and another step',
    { ask: { ...ask, if: 'false' }, other: { run }, act: { run, after: ['ask', 'other'] } },
    true,
  ],
  ['after its failure', { ask, act: { run, after: ['ask'], when: 'failure' } }, true],
  ['after one that approves itself', { ask: { ...ask, default: 'approve' }, act: { run, after: ['ask'] } }, true],
])('without the approval, a step %s', (_, steps, starts) => {
  for (const isCompensation of [false, true]) {
    expect(canStart({ name: 'w', steps }, 'act', isCompensation, () => false)).toBe(starts);
    expect(canStart({ name: 'w', steps }, 'act', isCompensation, () => true)).toBe(true);
  }
});
