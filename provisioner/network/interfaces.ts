/**
 * Decides which network interfaces face the LAN, and why each other interface is skipped. Pure: the facts come from
 * interface-facts.ts, so that every case is a row in the test's table. It never decides by name where a fact is
 * available.
 */
import { isInSubnet } from '#core/terminal/address.ts';
import { unreachable } from '#core/errors/assert.ts';

/** An IPv4 address of an interface with the length of its network prefix. */
export interface InterfaceAddress {
  readonly address: string;
  readonly prefix: number;
}

/** The kernel's facts about one interface. A field is null where the kernel reports nothing. */
export interface InterfaceFacts {
  readonly name: string;
  readonly mac: string | null;
  readonly ipv4: readonly InterfaceAddress[];
  readonly ipv6: readonly InterfaceAddress[];
  readonly up: boolean | null;
  /** Whether a cable is plugged in or the radio is associated. */
  readonly carrier: boolean | null;
  readonly loopback: boolean;
  readonly pointToPoint: boolean;
  readonly multicast: boolean | null;
  /** Whether the interface has a hardware device on a bus (PCI, USB or SDIO). */
  readonly physical: boolean;
  /** The ports of a bridge, each with whether it is physical; null if the interface is not a bridge. */
  readonly bridgePorts: readonly { readonly name: string; readonly physical: boolean }[] | null;
  /** The parent interface of a VLAN; null if the interface is not a VLAN. */
  readonly vlanOf: string | null;
  /** The bridge or bond that this interface is a port of, or null. */
  readonly master: string | null;
  /** Whether the interface is a TUN, TAP, WireGuard or other tunnel device. */
  readonly tunnel: boolean;
}

export type PassedOver =
  | 'loopback'
  | 'down'
  | 'no-carrier'
  | 'tunnel'
  | 'point-to-point'
  | 'bridge'
  | 'vlan'
  | 'port'
  | 'no-multicast'
  | 'no-address'
  | 'not-chosen';

/** Whether one interface is used for the LAN, and if not, why. `text` is the explanation that `doctor` prints. */
export interface InterfaceVerdict {
  readonly name: string;
  readonly used: boolean;
  readonly reason: PassedOver | null;
  readonly text: string;
  readonly mac: string | null;
  readonly ipv4: readonly InterfaceAddress[];
}

/**
 * Decides for each interface, in the given order, whether it is used. If `chosen` names interfaces from the
 * configuration, only those are used, even VLANs or tunnels.
 */
export function judgeInterfaces(
  facts: readonly InterfaceFacts[],
  chosen: readonly string[] = [],
): readonly InterfaceVerdict[] {
  return facts.map((fact) => {
    const reason = whyNot(fact, chosen);
    return {
      name: fact.name,
      used: reason === null,
      reason,
      text: reason === null ? usedText(fact) : explain(fact, reason, chosen),
      mac: fact.mac,
      ipv4: fact.ipv4,
    };
  });
}

function whyNot(fact: InterfaceFacts, chosen: readonly string[]): PassedOver | null {
  const forced = chosen.includes(fact.name);
  if (chosen.length > 0 && !forced) return 'not-chosen';
  if (fact.loopback && !forced) return 'loopback';
  if (fact.up === false) return 'down';
  if (!forced) {
    if (fact.master !== null) return 'port';
    if (fact.vlanOf !== null) return 'vlan';
    if (fact.bridgePorts !== null && !fact.bridgePorts.some((port) => port.physical)) return 'bridge';
    if (fact.tunnel) return 'tunnel';
    if (fact.pointToPoint) return 'point-to-point';
  }
  if (fact.carrier === false) return 'no-carrier';
  if (fact.multicast === false && !fact.loopback) return 'no-multicast';
  if (fact.ipv4.length === 0) return 'no-address';
  return null;
}

function usedText(fact: InterfaceFacts): string {
  const addresses = fact.ipv4.map(({ address, prefix }) => `${address}/${String(prefix)}`).join(', ');
  return `used, with ${addresses}`;
}

function explain(fact: InterfaceFacts, reason: PassedOver, chosen: readonly string[]): string {
  switch (reason) {
    case 'loopback':
      return 'skipped: loopback';
    case 'down':
      return `skipped: down; enable it with \`ip link set ${fact.name} up\``;
    case 'no-carrier':
      return 'skipped: no carrier (no cable, dead link or Wi-Fi not associated)';
    case 'tunnel':
      return 'skipped: a tunnel (VPN or virtual machine), not a LAN';
    case 'point-to-point':
      return 'skipped: a point-to-point link, not a LAN';
    case 'bridge':
      return `skipped: a bridge for containers or virtual machines (docker style, ${portsText(fact)}), not the LAN`;
    case 'vlan':
      return `skipped: a VLAN sub-interface of ${fact.vlanOf ?? 'another interface'}; name it under \`interfaces\` in the configuration to use it`;
    case 'port':
      return `skipped: a port of ${fact.master ?? 'a bridge'}, which is used instead`;
    case 'no-multicast':
      return 'skipped: the device cannot multicast';
    case 'no-address':
      return 'skipped: no IPv4 address (no DHCP lease or static address)';
    case 'not-chosen':
      return `skipped: the configuration names only ${chosen.join(', ')}`;
    default:
      return unreachable(reason);
  }
}

function portsText(fact: InterfaceFacts): string {
  const ports = fact.bridgePorts ?? [];
  return ports.length === 0 ? 'without ports' : `only virtual ports: ${ports.map((port) => port.name).join(', ')}`;
}

/** Whether an IPv4 address lies in one of the interface's networks. */
export function isOnInterface(address: string, addresses: readonly InterfaceAddress[]): boolean {
  return addresses.some(({ address: own, prefix }) => isInSubnet(address, `${own}/${prefix}`));
}
