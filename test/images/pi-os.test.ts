/** The imitation of Raspberry Pi OS with its agent, on a simulated radio. `test/lan/pi-os-imitation.test.ts` has the other cases, on a cable. */
import { expect, onTestFinished, test } from 'vitest';
import { HOUR } from '#core/time/time.ts';
import { LAB_DIRECTORY } from '../lan/lab/outer-namespace.ts';
import { useLan } from '../lan/stage/lan.ts';
import { found } from '../lan/stage/mesh.ts';
import {
  joinByPage,
  unpackZip,
  waitForCopiedProfiles,
  waitForPodman,
  waitForStatus,
} from '../lan/stage/pi-os-owner.ts';
import { laptopPrograms } from '../lan/stage/programs.ts';
import { serveAddresses } from './boards.ts';
import { PiOsMachine } from './pi-os-machine.ts';

const lan = useLan(() => [{ name: 'laptop', ownsKey: true, programs: laptopPrograms() }]);

test(
  "kind pi-os: a board on Wi-Fi joins by the release's ZIP, gets Podman, and returns after a dropped handshake",
  { timeout: HOUR },
  async () => {
    const { bridge } = lan.lab;
    const router = await serveAddresses(bridge, LAB_DIRECTORY);
    onTestFinished(() => void router.child.kill());
    const laptop = lan.host('laptop');
    await found(laptop);
    const authorizedKey = await laptop.readFile('/root/.ssh/id_ed25519.pub');
    const pi = await PiOsMachine.powerOn({ name: 'kitchen', bridge, authorizedKey, prepare: unpackZip });
    await pi.waitForWifi();

    await joinByPage(laptop, pi);
    await waitForPodman(laptop, pi);
    expect(await pi.sh('podman info --format "{{.Host.CgroupsVersion}}"')).toBe('v2\n');

    await waitForCopiedProfiles(pi);
    const bootId = () => pi.sh('cat /proc/sys/kernel/random/boot_id');
    const before = await bootId();
    await pi.dropHandshake();
    await waitForStatus(laptop, pi, 'and got it back by');
    expect(await bootId()).toBe(before);
  },
);
