import { expect, test } from 'vitest';
import { identifiesOneDevice } from '../holder/device-terms.ts';
import { Lease } from './lease.ts';
import { canFollowDevices } from '../sets/placement.ts';

const record = { holder: 'a', epoch: 1, waitMs: 0, standbys: ['b'], isPinned: true, devices: ['motors'] };

function watch(lease, from, to, isAttached = true) {
  for (let now = from; now <= to; now += 2_000) lease.onDevices(isAttached, now, 0);
  return lease.mayStart(record, to);
}

function written(value) {
  const lease = new Lease('a', false);
  lease.observe({ value, revision: 1 }, () => 0);
  lease.onWritten({ value, revision: 1 }, 0);
  return lease;
}

test('an attached device renews the lease without the mesh, also after a short gap', () => {
  const lease = written(record);
  expect(watch(lease, 0, 60_000)).toBe(true);
  expect(watch(lease, 62_000, 66_000, false)).toBe(true);
  expect(watch(lease, 68_000, 72_000)).toBe(true);
  expect(watch(lease, 74_000, 82_000, false)).toBe(false);
});

test("after a boot, the device must stay until another node's lease has ended", () => {
  const lease = new Lease('a', false, written(record).binding);
  expect(watch(lease, 0, 10_000)).toBe(false);
  expect(watch(lease, 12_000, 12_000)).toBe(true);
});

test('a stall between two observations does not count as time with the device', () => {
  const lease = new Lease('a', false, written(record).binding);
  watch(lease, 0, 0);
  expect(watch(lease, 30_000, 30_000)).toBe(false);
});

test('the mesh renews no lease while a former holder may use the device', () => {
  const value = { ...record, unawareHolders: ['b'] };
  const lease = written(value);
  lease.onRead(value, 0);
  expect(watch(lease, 0, 4_000)).toBe(false);
  expect(watch(lease, 6_000, 12_000)).toBe(true);
});

test('a device stops renewing the lease once the holder has sent a record that omits the device', () => {
  const lease = written(record);
  lease.beforeWrite(record, { ...record, isPinned: false, devices: undefined }, 0);
  expect(watch(lease, 0, 20_000)).toBe(false);
});

test('a node with the device of a newer definition does not replace the holder of the old one', () => {
  const plans = (devices) => new Map([['db', { candidates: ['b'], devices }]]);
  expect(canFollowDevices({ plans: plans(['motors']) }, 'db', record)).toBe(true);
  expect(canFollowDevices({ plans: plans(['other']) }, 'db', record)).toBe(false);
});

test.each([
  ['/dev/serial/by-id/x', '/dev/usb-id/10c4-ea60-0a1b', true],
  ['/dev/serial/by-id/x', '/dev/usb-id/1a86-7523', false],
  ['/dev/serial/by-id/x', '/dev/usb-id/10c4-ea60-0001', false],
  ['/dev/serial/by-id/x', '/dev/usb-id/0c45-6366-SN0001', false],
  ['/dev/serial/by-id/x', '/dev/usb-id/0403-6001-A50285BI', false],
  ['/dev/usb-id/10c4-ea60', '/dev/usb-id/10c4-ea60-0a1b', false],
])('whether %s is unique for the device %s', (name, id, expected) => {
  expect(identifiesOneDevice(name, { stableNames: [id] })).toBe(expected);
});
