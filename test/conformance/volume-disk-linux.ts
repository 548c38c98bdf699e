/** Runs the cases on the real port, as root on a machine without an agent. The argument is a folder for the pool. */
import { constants, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { volumeDisk } from '#agent/features/deploy/volumes/disk/port.ts';
import { linuxMachine } from '#agent/platform/machine/machine.ts';
import { volumeDiskCases } from './volume-disk.ts';

async function main(folder: string): Promise<void> {
  const cases = volumeDiskCases({
    disk: linuxMachine({ stateDirectory: folder, runDirectory: folder }).use(volumeDisk),
    folder,
    // Without truncation, only the page cache changes.
    write: (volume, file, content) =>
      writeFileSync(join(volume, file), content, { flag: constants.O_WRONLY | constants.O_CREAT }),
  });
  for (const [name, run] of Object.entries(cases)) {
    console.log(name);
    await run();
  }
  console.log('passed');
  process.exit(0);
}

void main(process.argv[2]);
