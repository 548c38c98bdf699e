import { tmpdir } from 'node:os';
import { expect, test, vi } from 'vitest';
import { diskProblems } from '#agent/features/cluster/hardware/judge/disk-problems.ts';
import { Filesystems, measureMachine } from './filesystems.ts';

const MOUNTS = `1 0 179:2 / / ro - ext4 /dev/mmcblk0p2 rw
2 1 0:5 / /run rw - tmpfs tmpfs rw
3 1 0:5 /systemd/inaccessible/dir /root ro - tmpfs tmpfs rw
4 1 179:2 /var/lib/robonet /var/lib/robonet rw - ext4 /dev/mmcblk0p2 rw
5 1 8:1 / /home/pi/My\\040Disk ro - exfat /dev/sda1 rw
6 1 0:40 / /tank rw - zfs tank rw
7 1 0:41 / /mnt/nas rw - autofs systemd-1 rw
8 7 0:42 / /mnt/nas rw - nfs4 nas:/data rw
9 8 8:17 / /mnt/nas/usb rw - ext4 /dev/sdb1 rw
10 1 7:0 / /snap/core/1 ro - squashfs /dev/loop0 ro
11 1 0:43 / /var/lib/docker/overlay2/a/merged rw - overlay overlay rw`;
const usage = (rest = {}) => ({ bytes: 100, usedBytes: 10, freeBytes: 90, inodes: 100, freeInodes: 90, ...rest });

function machine(measure) {
  const root = {
    mounts: MOUNTS,
    touched: [],
    statePath: '/var/lib/robonet',
    text: () => root.mounts,
    exists: (path) => root.touched.push(path) > 0,
  };
  const filesystems = new Filesystems(root, measure, 0);
  return {
    root,
    filesystems,
    problems: () =>
      filesystems
        .read()
        .flatMap(diskProblems)
        .map(({ severity, code, subject }) => `${severity} ${code} ${subject}`),
  };
}

test('each file system with data is measured once, and nothing touches a path on a network mount', () => {
  const measured = [];
  const { root, filesystems } = machine((path, isRemote) => (measured.push([path, isRemote]), usage()));
  filesystems.read();
  expect(Object.fromEntries(measured)).toEqual({
    '/': false,
    '/home/pi/My Disk': false,
    '/tank': false,
    '/mnt/nas': true,
    '/mnt/nas/usb': true,
  });
  expect(root.touched.filter((path) => path.startsWith('/mnt'))).toEqual([]);
});

test('a disk that is full, out of inodes, closed, hung or newly read-only is named', () => {
  const found = {
    '/': usage({ freeInodes: 0 }),
    '/home/pi/My Disk': 'denied',
    '/tank': usage({ freeBytes: 0 }),
    '/mnt/nas': 'hung',
  };
  const { root, problems } = machine((path) => found[path] ?? usage());
  expect(problems()).toEqual([
    'critical DISK_FULL /',
    'notice DISK_UNWATCHED /home/pi/My Disk',
    'warning DISK_FULL /tank',
    'warning DISK_UNAVAILABLE /mnt/nas',
  ]);
  root.mounts = MOUNTS.replace('/dev/sdb1 rw', '/dev/sdb1 ro');
  expect([problems().at(-1), problems().at(-1)]).toEqual(Array(2).fill('critical DISK_READ_ONLY /mnt/nas/usb'));
});

test('a remote measurement returns at once, and later agrees with a local one', async () => {
  const measure = measureMachine();
  expect(measure(tmpdir(), true)).toBe('pending');
  await vi.waitFor(() => expect(measure(tmpdir(), true)).toMatchObject({ bytes: measure(tmpdir(), false).bytes }), {
    timeout: 20_000,
  });
});
