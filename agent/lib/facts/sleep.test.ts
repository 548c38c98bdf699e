import { expect, test } from 'vitest';
import { sleeps } from './sleep.ts';

const supply = '/sys/class/power_supply/X';

test.each([
  ['a laptop', { [`${supply}/type`]: 'Battery' }, true],
  ['a desktop with a wireless mouse', { [`${supply}/type`]: 'Battery', [`${supply}/scope`]: 'Device' }, false],
  ['a server on a UPS', { [`${supply}/type`]: 'UPS', '/sys/power/suspend_stats/success': '0' }, false],
  ['a desktop that was suspended', { '/sys/power/suspend_stats/success': '2' }, true],
  ['a Raspberry Pi', {}, false],
])('whether %s sleeps', (_, files, expected) => {
  expect(sleeps({ list: () => ['X'], text: (path) => files[path] ?? null })).toBe(expected);
});
