import { expect, test } from 'vitest';
import { createRng } from '#core/random/random.ts';
import { parseDevices } from './devices.ts';
import { describeUse } from './public/use-disk.ts';

const listing = (label, mountPoint = '') => `DISK="/dev/sda" NAME="/dev/sda" SIZE="2048" MODEL="Stick " MOUNTPOINT=""
DISK="/dev/sda" NAME="/dev/sda1" SIZE="1024" MOUNTPOINT="${mountPoint}" ID_FS_LABEL_ENC="${label}" ID_FS_TYPE="ntfs"
DISK="/dev/sdb" NAME="/dev/sdb" SIZE="0"
`;

test('any label stays a label, and changes the ID', () => {
  const rng = createRng('labels');
  const pieces = ['"', ' ', 'MOUNTPOINT=', 'ü', '\\x22', '/'];
  for (let round = 0; round < 100; round += 1) {
    const label = Array.from({ length: 6 }, () => pieces[Math.floor(rng.next() * pieces.length)]).join('');
    const disks = parseDevices(listing(Buffer.from(label).toString('hex').replace(/../g, '\\x$&')));
    expect(disks).toMatchObject([{ device: '/dev/sda', contents: [{ label, type: 'ntfs', mountedAt: null }] }]);
    expect(disks[0].id).not.toBe(parseDevices(listing('other'))[0].id);
  }
});

test.each(['ID_PART_TABLE_TYPE="PMBR"', 'ID_FS_AMBIVALENT="filesystem:ntfs"'])(
  'a disk with only %s is not blank',
  (field) => {
    expect(parseDevices(`DISK="/dev/sda" NAME="/dev/sda" SIZE="2048" ${field}\n`)[0].contents).toHaveLength(1);
  },
);

test.each([
  ['/boot/firmware', null, 'holds the system'],
  ['[SWAP]', null, 'is mounted'],
  ['', 'the data disk is missing', 'is missing'],
])('nothing is erased with the mount point "%s" and the problem %s', (mountPoint, problem, refusal) => {
  const disks = parseDevices(listing('Photos', mountPoint));
  const request = { disk: '/dev/sda', erase: disks[0].id, replace: false };
  expect(() => describeUse({ node: 'a', problem, move: null, disks }, request)).toThrow(refusal);
});
