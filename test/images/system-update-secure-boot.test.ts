/** Package updates, the clock and network changes on the PC image, with Secure Boot. */
import { expect, test } from 'vitest';
import { useCards } from './card-mesh.ts';
import { sampleVersion, update } from './card-updates.ts';
import { NETWORK_CARD, testClock, testNetwork } from './network.ts';

const describeCard = useCards();

describeCard('kind undo: a PC with Secure Boot', { name: 'cellar', kind: 'secure', ...NETWORK_CARD }, (mesh) => {
  testClock(mesh);

  test('a good update stays, with its boot loader', async () => {
    const signed = '/usr/lib/grub/x86_64-efi-signed';
    await mesh.onCard(`dmesg | grep 'Secure boot enabled'; echo outdated >>/boot/firmware/EFI/BOOT/BOOTX64.EFI`);
    const published = await mesh.publish('touch /run/reboot-required');
    expect(await update(mesh)).toContain('cellar: 1 package updated; rebooted');
    expect(await sampleVersion(mesh)).toBe(published);
    const compare = `cd /boot/firmware/EFI/BOOT; cmp BOOTX64.EFI /usr/lib/shim/shimx64.efi.signed; cmp grubx64.efi ${signed}/grubx64.efi.signed`;
    expect(await mesh.onCard(`${compare}; grep next= ../../undo/next`)).toBe('next=usual');
  });

  testNetwork(mesh);
});
