import { expect, test } from 'vitest';
import { DYNAMIC_UIDS, SERVICE_UIDS } from '../accounts.ts';
import { uidOf } from './bubblewrap.ts';

test('no plugin gets the user id of a service or a task', () => {
  const uids = Array.from({ length: 5_000 }, (_, index) => uidOf({ owner: `plugin-${index}` }));
  expect(Math.min(...uids)).toBeGreaterThan(SERVICE_UIDS.last);
  expect(Math.max(...uids)).toBeLessThanOrEqual(DYNAMIC_UIDS.last);
});
