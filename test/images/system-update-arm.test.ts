import { test } from 'vitest';
import { CHECKSUM, NEW_PI_KERNEL, NO_NETWORK } from './bad-updates.ts';
import { useCards } from './card-mesh.ts';
import { expectUndone } from './card-updates.ts';

const describeCard = useCards();

describeCard('kind arm-undo: the Raspberry Pi image', { name: 'shed', kind: 'arm64' }, (mesh) => {
  test('an update that breaks the network is undone, with its kernel', () => {
    const script = `${NO_NETWORK}; ${NEW_PI_KERNEL}`;
    // In a slow emulator the agent does not start without networkd, and the deadline of the trial undoes the update.
    const reason = '(the node had no network address|the updated system did not start)';
    return expectUndone(mesh, script, reason, () => mesh.onCard(`${CHECKSUM}; grep kernel= /boot/firmware/config.txt`));
  });
});
