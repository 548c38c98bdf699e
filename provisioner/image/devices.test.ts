import { describe, expect, it } from 'vitest';
import { type BlockDevice, describeDevice, readDevices, whyNotDevice } from './devices.ts';

const GIBIBYTE = 1024 ** 3;
const card: BlockDevice = {
  name: 'sdb',
  path: '/dev/sdb',
  type: 'disk',
  size: 32 * GIBIBYTE,
  model: 'SD/MMC Reader ',
  serial: '2012',
  tran: 'usb',
  rm: true,
  hotplug: true,
  ro: false,
  mountpoints: [null],
  children: [],
};
const part = (path: string, at: string | null, children: readonly BlockDevice[] = []): BlockDevice => ({
  ...card,
  path,
  type: 'part',
  mountpoints: [at],
  children,
});

describe('a disk', () => {
  it.each([
    ['a card', card, null],
    ['a partition of it', part('/dev/sdb1', null), 'is not a whole disk; name the disk itself, for example /dev/sdb'],
    [
      'a mounted card',
      { ...card, children: [part('/dev/sdb1', '/media/me/BOOT')] },
      'unmount it first: umount /dev/sdb1',
    ],
    ['the running system', { ...card, children: [part('/dev/sdb2', '/')] }, 'holds the running system'],
    [
      'the running system behind encryption',
      { ...card, children: [part('/dev/sdb2', null, [part('/dev/mapper/x', '/home')])] },
      'holds the running system',
    ],
    ['a disk with swap in use', { ...card, mountpoints: ['[SWAP]'] }, 'holds the running system'],
    ['a write-protected card', { ...card, ro: true }, 'the lock switch'],
    ['a reader without a card', { ...card, size: 0 }, 'a reader without a card'],
    ['a card that is too small', { ...card, size: GIBIBYTE }, '/dev/sdb has 1 GiB, the image needs 2 GiB'],
    ['a built-in disk', { ...card, rm: false, hotplug: false, tran: 'nvme' }, 'add --fixed-disk'],
  ] as const)('%s', (_name, device, why) => {
    const said = whyNotDevice(device, 2 * GIBIBYTE, false);
    if (why === null) expect(said).toBeNull();
    else expect(said).toContain(why);
  });

  it('that looks built in is taken on a word of its own; the running system never', () => {
    const builtIn = { ...card, rm: false, hotplug: false, tran: null };
    expect(whyNotDevice(builtIn, GIBIBYTE, true)).toBeNull();
    expect(whyNotDevice({ ...builtIn, children: [part('/dev/sda1', '/boot/efi')] }, GIBIBYTE, true)).toContain('never');
  });

  it('is described by model, serial and size, as lsblk tells them', () => {
    const [read] = readDevices(JSON.stringify({ blockdevices: [card] }));
    expect(describeDevice(read!)).toBe('SD/MMC Reader, serial 2012, 32 GiB');
  });
});
