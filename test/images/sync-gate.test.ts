/** The sync gate on the Raspberry Pi image: an ARM64 kernel of its own, cgroup v2, and a 32-bit ARM program. */
import { copyFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { MINUTE } from '#core/time/time.ts';
import { nodeBase, pinnedNodePackage } from '#scripts/executable/node-base.ts';
import { runGateCases, writeGateCases } from '../conformance/sync-gates-setup.ts';
import { useCards } from './card-mesh.ts';

const describeCard = useCards();

describeCard('kind arm64: the sync gate', { name: 'attic', kind: 'arm64' }, (mesh) => {
  test('an app that is pinned to the card has no filter', async () => {
    const facts = 'uname -m; stat -fc %T /sys/fs/cgroup; ls /run/robonet/containers/notes-*/web.hooks';
    expect(await mesh.onCard(facts)).toBe('aarch64\ncgroup2fs\npeers.json');
  });

  test('the gate conforms, and the app beside it is unharmed', async () => {
    const node = await nodeBase(await pinnedNodePackage(resolve(import.meta.dirname, '../..'), 'arm64'), console.error);
    await writeGateCases(mesh.laptop.path('/srv/gate'), 'arm64');
    await copyFile(node, mesh.laptop.path('/srv/gate/node'));
    await mesh.sh(`tar -c gate | ssh -o ConnectTimeout=120 root@${mesh.address} tar -xC /root`);
    // The listener serves one agent at a time.
    const output = await mesh.onCard(`systemctl stop robonet
${runGateCases('/root/gate/node', 10 * MINUTE)}
systemctl start robonet`);
    expect(output.endsWith('passed'), output).toBe(true);
  });
});
