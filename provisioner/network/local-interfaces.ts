/** The network interfaces of the machine that runs `provision`, on any operating system. */
import { networkInterfaces } from 'node:os';
import { setTimeout as wait } from 'node:timers/promises';
import { localSystem } from '#provisioner/os/local-system.ts';
import { addressesOf, readInterfaceFacts } from './interface-facts.ts';
import { judgeInterfaces, type InterfaceFacts, type InterfaceVerdict } from './interfaces.ts';

const vpn =
  /^(utun|tun|tap|ipsec|ppp|gif|stf|feth|wg)\d|vpn|wireguard|wintun|tailscale|zerotier|tap-windows|anyconnect|pangp|fortinet|nordlynx|hamachi/i;
/**
 * Matches adapters that connect only to local virtual machines. A Hyper-V external switch and a guest's adapter do face
 * the LAN, so "virtual" alone does not decide.
 */
const hostOnly = /^(bridge1\d\d|vboxnet|vnic\d)|vmnet|host-only|^vEthernet \((WSL|Default Switch|nat\))/i;
/**
 * How long to wait for the adapters' descriptions. PowerShell can be slow or blocked; names and addresses then decide
 * alone.
 */
const descriptionWaitMs = 5_000;

/** Returns each network interface of this machine, with whether it faces the LAN. */
export async function localInterfaces(): Promise<readonly InterfaceVerdict[]> {
  if (localSystem.sysfs) return judgeInterfaces(readInterfaceFacts());
  const { networkInterfaces: describe } = await import('systeminformation/network-interfaces');
  return judgeInterfaces(
    portableFacts(networkInterfaces(), await Promise.race([describe(), wait(descriptionWaitMs, [], { ref: false })])),
  );
}

/**
 * Builds the interface facts on a system without sysfs. It needs the descriptions, because on Windows a VPN adapter may
 * be called "Ethernet 2".
 */
export function portableFacts(
  interfaces: ReturnType<typeof networkInterfaces>,
  descriptions: readonly { readonly iface: string; readonly ifaceName: string }[],
): readonly InterfaceFacts[] {
  return Object.entries(interfaces).map(([name, addresses = []]) => {
    const label = `${name} ${descriptions.find(({ iface }) => iface === name)?.ifaceName ?? ''}`;
    const mac = addresses.find((address) => address.mac !== '00:00:00:00:00:00')?.mac ?? null;
    const ipv4 = addressesOf(addresses, 'IPv4');
    const tunnel = mac === null || vpn.test(label);
    return {
      name,
      mac,
      ipv4,
      ipv6: addressesOf(addresses, 'IPv6'),
      up: true,
      carrier: null,
      loopback: addresses.some(({ internal }) => internal),
      pointToPoint: ipv4.length > 0 && ipv4.every(({ prefix }) => prefix === 32),
      multicast: null,
      physical: !tunnel && !hostOnly.test(label),
      bridgePorts: hostOnly.test(label) ? [] : null,
      vlanOf: null,
      master: null,
      tunnel,
    };
  });
}
