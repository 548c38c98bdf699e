import { expect, test } from 'vitest';
import { isSameRight } from '#agent/platform/policy/rights.ts';
import { rightToExecute } from './rights.ts';

const DUMP = { name: 'feeds', container: 'db', command: ['pg_dump', '-U', 'feeds'] };

test('the approver of a command reads its app, its words and its container', () => {
  expect(rightToExecute(DUMP)).toMatchObject({
    action: 'run a command in the app feeds',
    detail: '`pg_dump -U feeds` with any input, in the container db',
  });
});

test.each([
  { name: 'wiki' },
  { container: 'web' },
  { command: ['pg_dump', '-U feeds'] },
  { user: 'root' },
  { oneOff: true },
  { schedule: 'dump' },
  { archive: { direction: 'in', path: '/' } },
  { guest: { spec: { image: 'alpine' } } },
])('the approval of a command does not cover it with %j', (difference) => {
  expect(isSameRight(rightToExecute(DUMP), rightToExecute({ ...DUMP, ...difference }))).toBe(false);
});
