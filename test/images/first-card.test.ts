/** The image as it was built, with no laptop and no package mirror: a phone starts a mesh on it and installs an app. */
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { PHONE_HOST, PhoneOwner, press } from '../lan/stage/first-card.ts';
import { useLan } from '../lan/stage/lan.ts';
import { imageOf, serveAddresses } from './boards.ts';
import { Machine } from './machine.ts';

const STARTED_WITHIN_MS = 1_500_000;
const lan = useLan(() => [PHONE_HOST]);

test(
  'a blank card of kind phone starts a mesh, and runs an app with a volume on port 53',
  { timeout: 3 * STARTED_WITHIN_MS },
  async () => {
    const folder = await mkdtemp(join(tmpdir(), 'robonet-first-card-'));
    const { bridge } = lan.lab;
    const router = await serveAddresses(bridge, folder);
    const disk = imageOf('robonet-mini-pc');
    const machine = await Machine.make(
      { name: 'blank', kind: 'bios', disk, mac: '3c:d9:2b:00:00:04', bridge, cardSize: '16G', memoryMebibytes: 2_048 },
      join(folder, 'blank'),
    );
    const owner = new PhoneOwner(lan.host('phone'), 600_000);
    onTestFinished(async ({ task }) => {
      if (task.result.state === 'fail') process.stderr.write(`${machine.evidence()}\n${await owner.evidence()}`);
      await owner.close();
      await machine.remove();
      router.child.kill();
      await rm(folder, { recursive: true, force: true });
    });
    await machine.powerOn();
    const [, ownAddress] = (await machine.shows(/set up at (http:\/\/robonet-\w{4}\.local)/, STARTED_WITHIN_MS)).value;
    const setup = await owner.open('http://robonet.local');
    await press(setup, 'Start a new mesh');
    const page = await owner.becomeAdmin(setup);
    await owner.installNotes(page);
    const record = await owner.readNotes();
    expect(record).toMatch(/^hunter22 [\w-]{36}/);
    expect(await owner.readNotes(`${ownAddress}:53`)).toBe(record);
    // Only a volume on btrfs has snapshots.
    await page
      .getByRole('button', { name: /^Restore / })
      .first()
      .waitFor();
    const [address] = /10\.77\.0\.\d+/.exec(await readFile(join(folder, 'leases'), 'utf8'));
    await expect(once(connect(22, address), 'connect'), 'SSH is off without a key').rejects.toThrow('ECONNREFUSED');
  },
);
