/** Raspberry Pi OS with all of cloud-init, and NetworkManager through netplan, on a cable. test/images has it on Wi-Fi. */
import { afterAll, expect, test } from 'vitest';
import { MINUTE } from '#core/time/time.ts';
import { piOsTree } from './lab/base-tree.ts';
import { useLan } from './stage/lan.ts';
import { found } from './stage/mesh.ts';
import { EMPTY_NETPLAN, LAB_CARD, piOsSystem, until, writeImagerCard } from './stage/pi-os.ts';
import {
  joinByPage,
  joinByScan,
  unpackZip,
  waitForCopiedProfiles,
  waitForPodman,
  waitForStatus,
} from './stage/pi-os-owner.ts';
import { laptopPrograms } from './stage/programs.ts';
import { startRouter } from './stage/router.ts';

const TIMEOUT_MS = 15 * MINUTE;
let stopRouter;
let laptop;
let kitchen;

const lan = useLan(
  () => [{ name: 'laptop', ownsKey: true, programs: laptopPrograms() }],
  async () => {
    laptop = lan.host('laptop');
    stopRouter = await startRouter(laptop);
    await found(laptop);
  },
);
afterAll(() => stopRouter?.());

async function powerOn(name, prepare?) {
  const key = await laptop.readFile('/root/.ssh/id_ed25519.pub');
  const card = writeImagerCard(laptop.path(`/media/${name}`), name, key);
  await prepare?.(card);
  const alterations = [piOsSystem(card, LAB_CARD)];
  const host = await lan.lab.addHost({
    name,
    kind: 'full',
    maker: 'raspberry-pi-5',
    base: await piOsTree(),
    alterations,
  });
  const sh = (script) => host.check(['sh', '-ec', script], { timeoutMs: 5 * MINUTE });
  return { name, host, sh, withinMs: 5 * MINUTE };
}

test('a board joins by scan, although sudo asks for a password, and gets Podman', { timeout: TIMEOUT_MS }, async () => {
  kitchen = await powerOn('kitchen');
  await until(kitchen, "Imager's commands have run", () => kitchen.sh('ls /root/own-command-ran'));
  expect(await kitchen.sh('su owner -c "sudo -n true" 2>&1 || true')).toContain('a password is required');
  await joinByScan(laptop, kitchen, ['--podman']);
  await waitForPodman(laptop, kitchen);
});

test('it reconnects, and starts a network manager that has stopped', { timeout: TIMEOUT_MS }, async () => {
  await waitForCopiedProfiles(kitchen);
  await kitchen.sh('nmcli device disconnect eth0');
  await waitForStatus(laptop, kitchen, 'got it back by reconnecting eth0');
  await kitchen.sh('systemctl stop NetworkManager; ip -4 address flush eth0');
  await waitForStatus(laptop, kitchen, 'got it back by restarting NetworkManager');
});

test('it returns after a power cut has emptied its netplan files', { timeout: TIMEOUT_MS }, async () => {
  await kitchen.sh(EMPTY_NETPLAN);
  await kitchen.host.powerCut();
  await kitchen.host.powerOn();
  await waitForStatus(laptop, kitchen, 'were empty or damaged, so it restored the last working ones');
  expect(await kitchen.sh('nmcli --terse --fields FILENAME connection show --active')).toContain('/etc/NetworkManager');
});

test("a board joins by the release's ZIP, and gets Podman", { timeout: TIMEOUT_MS }, async () => {
  await kitchen.host.powerCut();
  await laptop.check(['robonet', 'node', 'forget', 'kitchen', '--yes']);
  const shed = await powerOn('shed', unpackZip);
  await joinByPage(laptop, shed);
  await waitForPodman(laptop, shed);
});

// cloud-init in a container reads no cmdline.txt, so this is a card from which the owner has removed Imager's instance id.
test(
  'the ZIP installs the agent on a card that has booted, and the card keeps its keys',
  { timeout: TIMEOUT_MS },
  async () => {
    const barn = await powerOn('barn');
    await until(barn, 'cloud-init has finished', () => barn.sh('ls /run/cloud-init/result.json'));
    const identity = () => barn.sh('hostname; cat /etc/ssh/ssh_host_ed25519_key.pub');
    const before = await identity();
    await unpackZip(barn.host.path('/boot/firmware'));
    expect(await barn.sh('cat /boot/firmware/robonet-readme.txt')).toContain('shorten that word to "ds=nocloud"');
    await barn.host.reboot();
    await until(barn, 'the agent waits to be set up', () => barn.sh('grep "waits to be set up" /run/robonet/issue'));
    expect(await identity()).toBe(before);
  },
);
