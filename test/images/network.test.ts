/** The PC image, with an app that holds a record: a clock that is days behind, a wrong address and a wrong Wi-Fi password. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { DAY, MINUTE } from '#core/time/time.ts';
import { waitFor } from '../lan/lab/wait-for.ts';
import { cardsFrom } from '../lan/stage/card.ts';
import { tinyImage } from '../lan/stage/container-image.ts';
import { robonetOk } from '../lan/stage/documents.ts';
import { useLan } from '../lan/stage/lan.ts';
import { found, waitForMembers } from '../lan/stage/mesh.ts';
import { robonetProgram } from '../lan/stage/programs.ts';
import { startRouter } from '../lan/stage/router.ts';
import { imageOf } from './boards.ts';
import { Machine } from './machine.ts';
import { onBoard } from './updating.ts';

const WITHIN_MS = 25 * MINUTE;
const COMPOSE = `services: {main: {image: "localhost/tiny:1", restart: always, volumes: ["data:/data"]}}
volumes: {data: {}}
x-robonet: {on: pc}`;
/** A second simulated radio becomes the access point, and takes the cable. The node then has only Wi-Fi. */
const ACCESS_POINT = `modprobe mac80211_hwsim radios=2; udevadm settle
printf '[Match]\\nName=wlan1 en*\\n[Link]\\nUnmanaged=yes\\n' >/run/systemd/network/00-access-point.network
printf 'network={\\nssid="Küche 2"\\nmode=2\\nfrequency=2412\\nproto=RSN\\npairwise=CCMP\\nkey_mgmt=WPA-PSK\\npsk="right password"\\n}\\n' >/run/ap.conf
cable=$(basename /sys/class/net/en*)
networkctl reload
ip link add ap type bridge mcast_snooping 0
echo 1 >/proc/sys/net/ipv6/conf/ap/disable_ipv6
ip link set ap arp off up
systemd-run wpa_supplicant -i wlan1 -b ap -c /run/ap.conf
until ip link set wlan1 master ap; do sleep 1; done
ip address flush $cable; ip link set $cable master ap up
systemctl restart wpa_supplicant@wlan0`;

const lan = useLan(
  () => [{ name: 'router' }, { name: 'laptop', ownsKey: true, programs: { robonet: robonetProgram() } }],
  () => found(lan.host('laptop')),
);
let folder = '';
let machine: Machine;
let stopRouter: (() => void) | undefined;

const sh = (script) => lan.host('laptop').check(['sh', '-ec', script], { timeoutMs: WITHIN_MS });
const until = (what, holds) =>
  waitFor(what, { withinMs: WITHIN_MS, everyMs: 5_000, evidence: () => machine.evidence() }, holds);
const isMember = () => waitForMembers(lan.host('laptop'), ['laptop', 'pc'], async () => machine.evidence(), WITHIN_MS);
const rowOf = async (topic) =>
  (await robonetOk(lan.host('laptop'), ['node', topic])).nodes.find(({ node }) => node === 'pc');
const change = (words, password = '') =>
  sh(`echo '${password}' | robonet node network ${words} --on pc --yes 2>&1 || true`);

async function onPc(script) {
  const { value } = await until('pc has an address', async () => (await rowOf('network')).network?.interfaces[0]);
  return lan.host('laptop').check(onBoard(value.addresses[0].split('/')[0], script), { timeoutMs: WITHIN_MS });
}

beforeAll(async () => {
  const laptop = lan.host('laptop');
  folder = await mkdtemp(join(tmpdir(), 'robonet-network-'));
  stopRouter = await startRouter(lan.host('router'));
  await laptop.writeFile('/root/wifi', 'right password\n');
  await sh('chmod 600 /root/wifi');
  const [disk = ''] = await cardsFrom(laptop, imageOf('robonet-mini-pc'), folder, [
    ...['--name', 'pc', '--ssh-key', laptop.path('/root/.ssh/id_ed25519.pub')],
    ...['--wifi', 'Küche 2', '--wifi-country', 'DE', '--wifi-password-file', laptop.path('/root/wifi')],
  ]);
  const clock = new Date(Date.now() - 3 * DAY).toISOString().slice(0, 19);
  const hardware = { kind: 'bios', mac: '3c:d9:2b:00:00:07', cardSize: '8G', processors: 1 } as const;
  machine = await Machine.make({ name: 'pc', disk, clock, bridge: lan.lab.bridge, ...hardware }, join(folder, 'pc'));
  machine.powerOn();
  await isMember();
  await until('pc follows the mesh', async () => (await rowOf('time')).clock?.source === 'mesh');
  await laptop.writeFile('/root/image.tar', await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }));
  await sh(`robonet image push /root/image.tar; mkdir /root/notes; cd /root/notes; echo '${COMPOSE}' >compose.yaml
    robonet app up --yes; robonet app exec notes -- sh -c 'echo kept >/data/record'`);
}, 3 * WITHIN_MS);
afterEach(async () => {
  await isMember();
  await until(
    'the app has its record',
    async () => (await sh('robonet app exec notes -- cat /data/record || true')) === 'kept\n',
  );
}, 2 * WITHIN_MS);
afterAll(async () => {
  await machine?.remove();
  stopRouter?.();
  await rm(folder, { recursive: true, force: true });
});

describe('a card without a screen or a time server', { timeout: 3 * WITHIN_MS }, () => {
  test("takes the mesh's time and then an admin's, also into its hardware clock", async () => {
    const expectOffset = async (offsetMs) => {
      for (const seconds of (await onPc('date +%s; cat /sys/class/rtc/rtc0/since_epoch')).trim().split('\n'))
        expect(Math.abs(Number(seconds) * 1_000 - Date.now() - offsetMs)).toBeLessThan(MINUTE);
    };
    await expectOffset(0);
    expect(await sh(`robonet node time set ${new Date(Date.now() - DAY).toISOString()} --yes`)).toContain('on pc.');
    await expectOffset(-1 * DAY);
    await sh('robonet node time set --yes');
    await expectOffset(0);
    expect(await onPc('systemctl is-active systemd-timesyncd')).toBe('active\n');
  });

  test('reverts a wrong fixed address', async () => {
    expect(await change('address 10.9.9.9 --gateway 10.9.9.1')).toContain('the gateway 10.9.9.1 did not answer');
  });

  test('reverts a wrong Wi-Fi password, and keeps the right one and a fixed address', async () => {
    await onPc(`echo ${Buffer.from(ACCESS_POINT).toString('base64')} | base64 -d >/run/ap.sh
      mkdir -p /run/systemd/network; systemd-run --on-active=2 -p StandardOutput=journal+console sh -ex /run/ap.sh`);
    await until('pc is on Wi-Fi', async () => (await rowOf('network')).network?.wifi?.connected === 'Küche 2');
    expect(await change('add-wifi "Küche 2"', 'wrong password')).toContain('the password may be wrong');
    await isMember();
    expect(await change('add-wifi "Küche 2"', 'right password')).toContain('connected to "Küche 2"');
    expect(await change('address 10.77.0.60')).toContain('wlan0 has 10.77.0.60/24 (fixed)');
    expect(await onPc('iw dev wlan0 get power_save')).toContain('off');
  });
});
