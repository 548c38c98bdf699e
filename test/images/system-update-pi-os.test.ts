/** Undoing a package update as on Raspberry Pi OS. The PC image stands in for that system. */
import { test } from 'vitest';
import { CHECKSUM } from './bad-updates.ts';
import { useCards } from './card-mesh.ts';
import { expectUndone } from './card-updates.ts';

const describeCard = useCards();

describeCard(
  "kind undo: a PC with Raspberry Pi OS's way of undoing",
  { name: 'garage', kind: 'bios', alteration: 'touch etc/rpi-issue' },
  (mesh) => {
    test('a package that fails is undone, and the boot partition stays as it is', () =>
      expectUndone(mesh, 'rm /usr/bin/crun; exit 1', 'apt exited with code 100', () =>
        mesh.onCard(`${CHECKSUM}; ls -lR /boot/firmware/EFI | cksum`),
      ));
  },
);
