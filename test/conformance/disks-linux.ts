/** Runs the cases on the real ports, as root in a lab host. The argument is a blank loop device. */
import assert from 'node:assert/strict';
import { globSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { POOL_COPY } from '#agent/features/deploy/volumes/disk/pool-copy.ts';
import { volumeDisk } from '#agent/features/deploy/volumes/disk/port.ts';
import { DISKS } from '#agent/features/maintenance/disks/port.ts';
import { linuxMachine } from '#agent/platform/machine/machine.ts';
import { diskCases } from './disks.ts';

function write(volume: string, file: string, content: string): void {
  writeFileSync(join(volume, file), content);
  utimesSync(join(volume, file), 1, 1);
}

async function main(device: string): Promise<void> {
  assert.match(device, /^\/dev\/loop\d+$/);
  const folder = '/var/moved';
  const { use } = linuxMachine({ stateDirectory: folder, runDirectory: folder });
  const ports = { disks: use(DISKS), poolCopy: use(POOL_COPY), volumes: use(volumeDisk) };
  for (const run of Object.values(diskCases({ ...ports, device, folder, write }))) await run();
  assert.equal(globSync('/mnt/robonet-test/robonet-earlier-*/volumes/data/pool.img').length, 1);
  console.log('passed');
  process.exit(0);
}

void main(process.argv[2]);
