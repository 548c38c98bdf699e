/** PCs install themselves from a USB stick, which their firmware prefers to the disk. */
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { addWindows } from '../kit/pc-disks.ts';
import { cardsFrom } from '../lan/stage/card.ts';
import { nodesOf } from '../lan/stage/documents.ts';
import { inspect, PHONE_HOST, PhoneOwner, press } from '../lan/stage/first-card.ts';
import { useLan } from '../lan/stage/lan.ts';
import { found } from '../lan/stage/mesh.ts';
import { laptopPrograms } from '../lan/stage/programs.ts';
import { serveAddresses } from './boards.ts';
import { copyImage, emptyDisk, identifiersOf, STEP_MS, untilWriting, usePcs } from './installing.ts';

let folder, router;
const lan = useLan(
  () => [],
  async () => {
    folder = mkdtempSync('/var/tmp/robonet-stick-');
    router = await serveAddresses(lan.lab.bridge, folder);
  },
);
afterAll(() => {
  router.child.kill();
  rmSync(folder, { recursive: true });
});

describe('kind stick', { timeout: 6 * STEP_MS }, () => {
  const switchOn = usePcs();

  test('a first node is installed from a phone, with a power cut midway', async () => {
    const owner = new PhoneOwner(await lan.lab.addHost(PHONE_HOST), STEP_MS);
    onTestFinished(() => owner.close());
    const stick = await emptyDisk(await copyImage(join(folder, 'stick')), 4e9);
    const asBuilt = await identifiersOf(stick);
    const disk = await emptyDisk(join(folder, 'first'));
    addWindows(disk);
    const pc = await switchOn({
      name: 'first',
      kind: 'secure',
      disk,
      stick,
      mac: '3c:d9:2b:00:00:21',
      bridge: lan.lab.bridge,
    });
    await pc.shows(/set up at/, STEP_MS);
    const page = await owner.open('http://robonet.local');
    expect(await page.locator('body').innerText()).toContain('"Our photos" NTFS');
    await inspect(page, 'disks');
    await page.getByLabel('type vda').fill('vda');
    await press(page, 'Erase vda and install');
    await page.getByRole('heading', { name: 'Installing roboNet' }).waitFor();
    await inspect(page, 'installing');
    await untilWriting(disk);
    await pc.powerCut();
    await expect(identifiersOf(disk), 'it has no partition table').rejects.toThrow();

    await pc.powerOn();
    await press(page, 'Start a new mesh');
    await owner.becomeAdmin(page);
    expect(new Set([...asBuilt, ...(await identifiersOf(stick)), ...(await identifiersOf(disk))]).size).toBe(12);
    await pc.powerCut();
  });

  test('a personalised stick installs one empty PC after another', async () => {
    const laptop = await lan.lab.addHost({ name: 'laptop', programs: laptopPrograms() });
    await found(laptop);
    const [stick] = await cardsFrom(laptop, await copyImage(join(folder, 'master.img')), folder, ['--installer']);
    const identifiers = [];
    for (const name of ['22', '23']) {
      const disk = await emptyDisk(join(folder, name));
      const pc = await switchOn({
        name,
        kind: 'bios',
        disk,
        stick,
        mac: `3c:d9:2b:00:00:${name}`,
        bridge: lan.lab.bridge,
      });
      await pc.shows(/member of homelab/, 2 * STEP_MS);
      await pc.powerCut();
      identifiers.push(...(await identifiersOf(disk)));
    }
    expect(new Set(identifiers).size).toBe(8);
    expect((await nodesOf(laptop)).map(({ access }) => access.admission)).toEqual(Array(3).fill('verified'));
  });
});
