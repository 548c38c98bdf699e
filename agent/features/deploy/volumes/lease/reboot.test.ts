import { expect, test } from 'vitest';
import { changeBy, emptySet } from '../sets/record-writes.ts';
import { awaitingReboot, Lease, takenOver } from './lease.ts';

const running = { ...emptySet('a'), standbys: ['b'], volumes: { data: 'replicated' } };
const rebooting = awaitingReboot(running, '1-5-0');

test('a holder starts nothing while its record lets a standby take over without a loss', () => {
  const lease = new Lease('a', true);
  lease.observe({ value: running, revision: 1 }, () => 0);
  lease.beforeWrite(running, rebooting, 0);
  expect(lease.isPinned).toBe(false);
  lease.onWritten({ value: rebooting, revision: 2 }, 0);
  expect(lease.mayStart(rebooting, 1)).toBe(false);
  expect(lease.mayStart({ ...rebooting, rebootSnapshot: undefined }, 1)).toBe(true);
});

test("a takeover from a holder that reboots states no loss only with that holder's last snapshot", () => {
  expect(changeBy('b', rebooting, takenOver(rebooting, 'b', '1-5-0'))).toBe('takeover');
  expect(changeBy('b', rebooting, takenOver(rebooting, 'b', '1-4-0'))).toBeUndefined();
  expect(takenOver(rebooting, 'b', '1-5-0').rebootSnapshot).toBeUndefined();
});
