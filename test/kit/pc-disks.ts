/** The disks of a PC, for the installer's tests. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import type { PcDisk } from '#agent/features/cluster/onboarding/public/pc-disks.ts';

export function diskOf(name: string, state: PcDisk['state'], more: Partial<PcDisk> = {}): PcDisk {
  const digest = hash('sha256', name + state).slice(0, 16);
  return { name, bytes: 256e9, kind: 'ssd', state, digest, model: 'Model', serial: name, contents: '', ...more };
}

/** Gives a disk file an NTFS partition, and boot code that prints OWN SYSTEM on the serial line. */
export function addWindows(disk: string): void {
  // mov dx, 0x3f8; for each character, mov al and out dx; then hlt in a loop.
  const printing = [...Buffer.from('OWN SYSTEM\n')].flatMap((character) => [0xb0, character, 0xee]);
  const script = `dd of="$0" conv=notrunc; echo '1MiB,8MiB,7,*' | sfdisk -q --no-reread --no-tell-kernel "$0"
truncate -s 8M "$0.ntfs"; mkntfs -qFQ -L 'Our photos' "$0.ntfs"; dd if="$0.ntfs" of="$0" bs=1M seek=1 conv=notrunc`;
  execFileSync('sh', ['-ec', script, disk], {
    input: Buffer.of(0xba, 0xf8, 0x03, ...printing, 0xf4, 0xeb, 0xfd),
    stdio: 'pipe',
  });
}
