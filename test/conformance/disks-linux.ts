/** Runs the cases on the real ports, as root in a lab host. The argument is a blank loop device. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { POOL } from '#agent/features/deploy/volumes/disk/calls.ts';
import { POOL_COPY } from '#agent/features/deploy/volumes/disk/pool-copy.ts';
import { volumeDisk } from '#agent/features/deploy/volumes/disk/port.ts';
import { BACKUP_LABEL } from '#agent/features/maintenance/disks/mounts.ts';
import { DISKS } from '#agent/features/maintenance/disks/port.ts';
import { linuxMachine } from '#agent/platform/machine/machine.ts';
import { diskCases } from './disks.ts';

function write(volume: string, file: string, content: string): void {
  writeFileSync(join(volume, file), content);
  utimesSync(join(volume, file), 1, 1);
}

/** Leaves the disk blank again. */
async function desktopMount(disks, device: string): Promise<void> {
  const point = '/media/pi/My Passport';
  const sh = (script: string) => execFileSync('sh', ['-ec', script, device, point]);
  const format = async () => disks.format(device, (await disks.describe([device]))[0].id);
  sh('mkfs.ext4 -q "$0"; mkdir -p "$1"; mount "$0" "$1"');
  await assert.rejects(format(), /busy/, 'the owner has mounted it');
  sh('umount "$0"; mount -o uhelper=udisks2 "$0" "$1"');
  for (const contents of ['touch backup.json', 'touch $(seq 60)', 'truncate -s 200M film']) {
    sh(`mkdir "$1/own"; cd "$1/own"; ${contents}`);
    await assert.rejects(format(), /busy/, contents);
    sh('rm -r "$1/own"');
  }
  assert.equal((await disks.describe([device]))[0].contents[0].isSpare, true);
  await format();
  await disks.format(device, (await disks.describe([device]))[0].id, BACKUP_LABEL);
  assert.equal((await disks.describe([device]))[0].contents[0].type, 'ext4', 'a disk for backups');
  sh('wipefs -aq "$0"');
}

async function poolOnBtrfsDisk({ disks, volumes }, device: string): Promise<void> {
  const folder = '/mnt/robonet-test/robonet/watched';
  const copy = `${POOL}/db.0123456789ab`;
  const data = `${copy}/live-1/data`;
  volumes.makeFolder(folder);
  await volumes.mount(folder, 0, 0);
  await volumes.load(copy);
  await volumes.createLive(copy, 'live-1', null);
  await volumes.createVolume(data, '/none');
  write(data, 'note', 'one');
  await volumes.snapshot(copy, { live: 'live-1', id: '1-1-1', volumes: ['data'], surplus: [] });
  assert.equal(await volumes.wasWritten(copy, 'live-1', '1-1-1'), false);

  const [{ uuid }] = (await disks.describe([device]))[0].contents;
  const commits = () => readFileSync(`/sys/fs/btrfs/${uuid}/commit_stats`, 'latin1').split('\n')[0];
  const before = commits();
  write(folder, 'other', 'text');
  assert.equal(await volumes.wasWritten(copy, 'live-1', '1-1-1'), false, 'a file outside the pool is no change');
  writeFileSync(join(data, 'note'), 'two', { flag: 'r+' });
  assert.equal(await volumes.wasWritten(copy, 'live-1', '1-1-1'), true);
  assert.equal(commits(), before, 'looking for changes syncs nothing');

  assert.equal(volumes.mountState(), 'rw');
  await disks.mount('/mnt/robonet-test', null);
  await sleep(1_100);
  assert.equal(volumes.mountState(), 'ro', 'the pool of a disk that is gone has failed');
  await volumes.unmount();
}

async function main(device: string): Promise<void> {
  assert.match(device, /^\/dev\/loop\d+$/);
  const folder = '/var/moved';
  const { use } = linuxMachine({ stateDirectory: folder, runDirectory: folder });
  const ports = { disks: use(DISKS), poolCopy: use(POOL_COPY), volumes: use(volumeDisk) };
  await desktopMount(ports.disks, device);
  for (const run of Object.values(diskCases({ ...ports, device, folder, write }))) await run();
  assert.equal(globSync('/mnt/robonet-test/robonet-earlier-*/volumes/data/pool').length, 1);
  await poolOnBtrfsDisk(ports, device);
  console.log('passed');
  process.exit(0);
}

void main(process.argv[2]);
