/** The card of a Raspberry Pi in a PC: it says whose it is, and lets the PC start from another disk. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { assemble } from '#provisioner/image/assemble.ts';
import { findRecipes } from '#provisioner/image/recipes.ts';
import { startCommand } from '../lan/lab/command.ts';
import { waitFor } from '../lan/lab/wait-for.ts';
import { smallImage } from '../lan/stage/card.ts';
import { uefiFirmware } from './machine.ts';

const WITHIN_MS = 300_000;

test.each([
  ['bios', 'No bootable device'],
  ['uefi', 'failed to start Boot0001'],
] as const)(
  'the card of a Raspberry Pi says whose it is, on a computer of kind %s',
  { timeout: WITHIN_MS },
  async (kind, onward) => {
    const folder = mkdtempSync(join(tmpdir(), 'robonet-card-'));
    const recipe = findRecipes(resolve(import.meta.dirname, '../../images')).find(({ id }) => id === 'raspberry-pi')!;
    writeFileSync(join(folder, 'agent'), '');
    const card = join(folder, 'card.img');
    await assemble({ recipe, base: await smallImage(folder), agent: join(folder, 'agent'), seed: '', output: card });
    // Without graphics a BIOS writes to the serial line what it would write on a screen, and takes keys from there.
    const words = [
      '-M',
      'q35,graphics=off',
      '-m',
      '256',
      '-display',
      'none',
      '-monitor',
      'none',
      '-net',
      'none',
      '-serial',
      'stdio',
    ];
    const disk = [
      '-drive',
      `if=none,id=card,format=raw,file=${card}`,
      '-device',
      'virtio-blk-pci,drive=card,bootindex=1',
    ];
    const firmware = kind === 'uefi' ? await uefiFirmware(folder) : [];
    const computer = startCommand(['qemu-system-x86_64', ...words, ...firmware, ...disk], {
      keepInputOpen: true,
      timeoutMs: WITHIN_MS,
    });
    const shows = (text: string): Promise<unknown> =>
      waitFor(
        `it shows "${text}"`,
        { withinMs: WITHIN_MS, evidence: () => computer.stdout() + computer.stderr() },
        () => computer.stdout().includes(text),
      );
    try {
      await shows('press a key.');
      expect(computer.stdout()).toContain('This card is for a Raspberry Pi, and this is a PC.\r\n');
      computer.child.stdin?.write('\r');
      await shows(onward);
    } finally {
      computer.child.kill('SIGKILL');
      await computer.ended;
      rmSync(folder, { recursive: true });
    }
  },
);
