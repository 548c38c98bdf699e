import { expect, test } from 'vitest';
import { overlayFindings, wifiFindings } from './system.ts';

const factsOf = (files) => ({
  statePath: '/var/lib/robonet',
  text: (path) => files[path] ?? null,
  exists: (path) => path in files,
  list: () => ['eth0', 'wlan0'],
});
const OVERLAYROOT = `tmpfs-root /media/root-rw tmpfs rw 0 0
overlayroot / overlay rw,lowerdir=/media/root-ro,upperdir=/media/root-rw/overlay 0 0`;

test.each([
  [OVERLAYROOT, '', ['critical']],
  [`${OVERLAYROOT}\n/dev/sda1 /var/lib ext4 rw 0 0`, '', ['warning']],
  ['overlay / overlay rw,upperdir=/upper/data 0 0', 'boot=overlay rootwait', ['critical']],
  ['overlay / overlay rw,upperdir=/var/lib/docker/overlay2/1/diff 0 0', '', []],
  ['/dev/mmcblk0p2 / ext4 rw 0 0', 'overlayroot=tmpfs', []],
])('only an overlay root in memory is reported: %#', (mounts, commandLine, levels) => {
  const findings = overlayFindings(factsOf({ '/proc/self/mounts': mounts, '/proc/cmdline': commandLine }));
  expect(findings.map(({ level }) => level)).toEqual(levels);
});

test.each([
  ['Power save: on\n', 'warning'],
  ['Power save: off\n', 'ok'],
  ['', 'notice'],
])('iw says %j', async (answer, level) => {
  const facts = factsOf({ '/sys/class/net/wlan0/wireless': '', '/sys/class/net/wlan0/operstate': 'up' });
  expect(await wifiFindings(facts, async () => answer)).toMatchObject([{ subject: 'wlan0', level }]);
});
