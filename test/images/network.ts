/** Tests for a card that `useCards` has started: a clock that is days behind, and a wrong Wi-Fi password. */
import { expect, test } from 'vitest';
import { DAY, MINUTE } from '#core/time/time.ts';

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

export const NETWORK_CARD = { daysBehind: 3, wifi: { network: 'Küche 2', password: 'right password' } };

/** Must come before the first reboot. */
export function testClock(mesh): void {
  test("takes the mesh's time and then an admin's, also into its hardware clock", async ({ onTestFailed }) => {
    const expectOffset = async (offsetMs) => {
      for (const seconds of (await mesh.onCard('date +%s; cat /sys/class/rtc/rtc0/since_epoch')).split('\n'))
        expect(Math.abs(Number(seconds) * 1_000 - Date.now() - offsetMs)).toBeLessThan(MINUTE);
    };
    await expectOffset(0);
    // With a wrong clock, the card would fail all later tests.
    onTestFailed(() => mesh.sh('robonet node time set --yes'));
    expect(await mesh.sh(`robonet node time set ${new Date(Date.now() - DAY).toISOString()} --yes`)).toContain(
      `on ${mesh.name}.`,
    );
    await expectOffset(-1 * DAY);
    await mesh.sh('robonet node time set --yes');
    await expectOffset(0);
    expect(await mesh.onCard('systemctl is-active systemd-timesyncd')).toBe('active');
  });
}

/** Must come last, because the access point does not outlast a reboot. */
export function testNetwork(mesh): void {
  const change = (words, password = '') =>
    mesh.sh(`robonet node network ${words} --on ${mesh.name} --yes 2>&1 || :`, password);
  const isOnWifi = async () => {
    const { nodes } = JSON.parse(await mesh.eventually(`robonet node network --json | grep '"connected":"Küche 2"'`));
    const { interfaces } = nodes.find(({ node }) => node === mesh.name).network;
    [mesh.address] = interfaces.find(({ name }) => name === 'wlan0').addresses[0].split('/');
  };

  test('reverts a wrong Wi-Fi password, and keeps the right one and a fixed address', async () => {
    await mesh.onCard(`echo ${Buffer.from(ACCESS_POINT).toString('base64')} | base64 -d >/run/ap.sh
      mkdir -p /run/systemd/network; systemd-run --on-active=2 -p StandardOutput=journal+console sh -ex /run/ap.sh`);
    await isOnWifi();
    expect(await change('add-wifi "Küche 2"', 'wrong password')).toContain('the password may be wrong');
    await isOnWifi();
    expect(await change('add-wifi "Küche 2"', 'right password')).toContain('connected to "Küche 2"');
    expect(await change('address 10.77.0.60')).toContain('wlan0 has 10.77.0.60/24 (fixed)');
    mesh.address = '10.77.0.60';
    expect(await mesh.onCard('iw dev wlan0 get power_save')).toContain('off');
  });
}
