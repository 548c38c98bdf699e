import { expect, test } from 'vitest';
import { rulesOf, settings } from './settings.ts';

test('a limit needs a unit, unless it is 0', () => {
  expect(settings.safeParse({ limit: '2' }).error?.message).toContain('has no unit');
  expect(['0', '2h'].map((limit) => rulesOf(settings.parse({ limit })).limitMs)).toEqual([0, 7_200_000]);
});
