/** Address changes and their reverts with the real systemd-networkd and NetworkManager. */
import { readFileSync } from 'node:fs';
import { afterAll, describe, expect, test } from 'vitest';
import { networkManager } from '#agent/features/maintenance/network/linux/network-manager.ts';
import { waitFor } from './lab/wait-for.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { networkManagerPackages } from './stage/podman-packages.ts';
import { robonetProgram } from './stage/programs.ts';
import { startRouter } from './stage/router.ts';

const WIRED = readFileSync('images/common/files/etc/systemd/network/20-wired.network', 'utf8');
const WRONG = '10.9.9.9 --gateway 10.9.9.1';
/** The lab gives each host an address of its own, and its cards are veths. */
const SET_UP = {
  card: `echo '${WIRED.replace('Kind=!*', 'Name=eth0')}' >/etc/systemd/network/20-wired.network
    systemctl enable --now systemd-networkd`,
  pi: `mkdir -p /etc/NetworkManager/conf.d
    printf '[device]\\nmatch-device=interface-name:eth0\\nmanaged=1\\nkeep-configuration=no\\n' >/etc/NetworkManager/conf.d/lab.conf
    apt-get -q update; apt-get -qy install --no-install-recommends network-manager
    systemctl enable --now NetworkManager
    nmcli connection add type ethernet con-name wired ifname eth0
    ip -4 address flush eth0; nmcli connection up wired`,
};
const alterations = [await networkManagerPackages()];
let stopRouter: (() => void) | undefined;

const sh = (name, script) => lan.host(name).check(['sh', '-ec', script], { timeoutMs: 400_000 });
const lan = useLan(
  () => [
    { name: 'router' },
    { name: 'laptop', programs: { robonet: robonetProgram() } },
    { name: 'card', kind: 'full', programs: { robonet: robonetProgram() } },
    { name: 'pi', kind: 'full', programs: { robonet: robonetProgram() }, alterations },
  ],
  async () => {
    stopRouter = await startRouter(lan.host('router'));
    for (const [name, script] of Object.entries(SET_UP)) await sh(name, script);
    await found(lan.host('laptop'));
  },
);
afterAll(() => stopRouter?.());

describe.each([
  ['systemd-networkd', 'card', '10.77.0.50'],
  ['NetworkManager', 'pi', '10.77.0.51'],
])('%s', { timeout: 420_000 }, (manager, name, fixed) => {
  const set = (words) => sh('laptop', `robonet node network address ${words} --on ${name} --yes 2>&1 || echo exit $?`);
  const has = (address) =>
    waitFor(`${name} has ${address}`, { withinMs: 300_000, everyMs: 500 }, async () =>
      (await sh(name, 'ip -4 address show eth0')).includes(`inet ${address}/`),
    );
  const isUp = () => waitForMembers(lan.host(name), ['laptop', name]);

  test('a fixed address is kept, also over a power cut', async () => {
    await adopt(lan.host('laptop'), [lan.host(name)]);
    await isUp();
    expect(await sh('laptop', 'robonet node network --json')).toContain(manager);
    expect(await set(lan.host('laptop').address)).toContain('is in use');
    expect(await set(fixed)).toContain(`${name}: eth0 has ${fixed}/24 (fixed).`);
    await lan.host(name).powerCut();
    await lan.host(name).powerOn();
    await has(fixed);
    await isUp();
  });

  test('a wrong address is reverted', async () => {
    expect(await set(WRONG)).toContain('reverted the change: the gateway 10.9.9.1 did not answer');
    await has(fixed);
    await isUp();
  });

  test('a power cut during the test reverts it', async () => {
    const printed = set(WRONG);
    // The operation tries a second time.
    for (let cuts = 0; cuts < 2; cuts++) {
      await has('10.9.9.9');
      await lan.host(name).powerCut();
      await lan.host(name).powerOn();
    }
    expect(await printed).toContain('it restarted during the test');
    await has(fixed);
    await isUp();
  });

  test.runIf(name === 'card')('systemd reverts it without the agent', async () => {
    const printed = set(WRONG);
    await has('10.9.9.9');
    await sh(name, 'systemctl kill --signal=KILL robonet; systemctl stop robonet');
    await has(fixed);
    await sh(name, 'systemctl start robonet');
    expect(await printed).toContain('its agent did not finish the test');
    await isUp();
  });

  test('the node returns to DHCP', async () => {
    expect(await set('dhcp')).toMatch(/eth0 has 10\.77\.0\.[12]\d\d\/24 \(DHCP\)/);
    await sh('laptop', `robonet node forget ${name} --yes`);
  });
});

test('NetworkManager reads the name and the password of a Wi-Fi profile as they were given', async () => {
  const wifi = { kind: 'add-wifi', network: 'Küche; "2" #', password: ' back\\slash; #ü ' };
  const { files, profile } = networkManager(new Map()).edit(wifi);
  const [[path, text]] = Object.entries(files);
  await lan.host('pi').writeFile(path, text);
  const printed = await sh(
    'pi',
    `chmod 600 ${path}; nmcli connection reload; export LC_ALL=C.UTF-8
    nmcli --show-secrets --escape no -g 802-11-wireless.ssid,802-11-wireless-security.psk connection show ${profile}
    nmcli --terse --fields SSID-HEX device wifi list --rescan no`,
  );
  expect(printed).toBe(`${wifi.network}\n${wifi.password}\n`);
});
