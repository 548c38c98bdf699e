/** Runs the cases on the real port, as root on a machine without an agent. The argument is a folder for the pool. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { constants, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DISK_USE } from '#agent/features/deploy/services/disk-guard/disk-use.ts';
import { volumeDisk } from '#agent/features/deploy/volumes/disk/port.ts';
import { linuxMachine } from '#agent/platform/machine/machine.ts';
import { volumeDiskCases } from './volume-disk.ts';

async function main(folder: string): Promise<void> {
  const cases = volumeDiskCases({
    disk: linuxMachine({ stateDirectory: folder, runDirectory: folder }).use(volumeDisk),
    use: linuxMachine({ stateDirectory: folder, runDirectory: folder }).use(DISK_USE),
    folder,
    link: (path, target) => symlinkSync(target, path),
    // Without truncation, only the page cache changes.
    write: (volume, file, content) =>
      writeFileSync(join(volume, file), content, { flag: constants.O_WRONLY | constants.O_CREAT }),
  });
  let usesFanotify = false;
  for (const [name, run] of Object.entries(cases)) {
    console.log(name);
    await run();
    usesFanotify ||= spawnSync('sh', ['-c', 'grep -q "^fanotify sdev" /proc/$(pgrep -x perl)/fdinfo/*']).status === 0;
  }
  assert(usesFanotify, 'the watcher has fallen back to syncing the pool');
  console.log('passed');
  process.exit(0);
}

void main(process.argv[2]);
