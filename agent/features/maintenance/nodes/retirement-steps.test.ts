import { expect, test } from 'vitest';
import { retirement } from './public/retirement.ts';
import { nextStep } from './retirement-steps.ts';

const INPUT = { node: 'a', name: 'shed' };
const withNode = (liveness) => ({ nodes: [{ aid: 'a', liveness }] });
const DRAINED = { status: withNode('up'), phase: 'draining', stage: 'done', holdings: [] };

test.each([
  ['is removed once it is drained', {}, { step: 'remove' }],
  ['is removed although it reports stored files', { holdings: [{ kind: 'objects' }] }, { step: 'remove' }],
  ['stays while it drains', { stage: 'tasks' }, { kind: 'wait' }],
  ['stays if it went offline during the drain', { status: withNode('down'), stage: 'cut-short' }, { kind: 'wait' }],
  ['is not drained again after it was returned to service', { stage: 'in-service' }, { step: 'call-off' }],
  [
    'stays if it still has data after the drain',
    { holdings: [{ kind: 'volume', name: 'db', text: 'the volumes of db stay', folder: 'db' }] },
    { fault: { message: expect.stringContaining('the volumes of db stay') } },
  ],
])('a retiring node %s', (_, observed, next) => {
  expect(nextStep(INPUT, { ...DRAINED, ...observed })).toMatchObject(next);
});

test.each([
  [[], {}, 'stop'],
  [['secret db'], {}, 'step'],
  [undefined, {}, 'step'],
  [[], { impact: 'stops' }, 'step'],
  [[], { kind: 'objects' }, 'step'],
])('after a plan that announced %j, a lost secret with %j leads to a %s', (announced, fields, kind) => {
  const consequences = [{ kind: 'secret', name: 'db', impact: 'loses', text: 'only shed can decrypt db', ...fields }];
  expect(nextStep({ ...INPUT, announced }, { ...DRAINED, consequences }).kind).toBe(kind);
});

test.each([
  ['drain', { node: 'a', isOver: false }, true],
  ['drain', { node: 'b', isOver: false }, false],
  ['forget', { node: 'a' }, true],
  ['forget', { node: 'b' }, false],
  ['bar', { node: 'a' }, false],
])('its signature covers %s with %j: %s', (method, input, isCovered) => {
  expect(retirement.permits(INPUT, { method, input })).toBe(isCovered);
});
