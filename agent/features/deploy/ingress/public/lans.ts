/** The LANs that this node is on. */
import { fixedInterfaces, inNetworks, isContainerInterface } from '#core/node/own-interfaces.ts';

/** An Ethernet or Wi-Fi interface with an IPv4 address. */
export interface Lan {
  readonly device: string;
  readonly address: string;
  readonly cidr: string;
  contains(address: string): boolean;
}

export function lansOf(interfaces = fixedInterfaces()): readonly Lan[] {
  return Object.entries(interfaces).flatMap(([device, infos]) => {
    if (isContainerInterface(device)) return [];
    const six = infos.flatMap(({ family, cidr }) => (family === 'IPv6' ? (cidr ?? []) : []));
    return infos
      .filter(({ family, internal, mac }) => family === 'IPv4' && !internal && mac !== '00:00:00:00:00:00')
      .map(({ address, cidr }) => ({
        device,
        address,
        cidr: cidr ?? address,
        contains: inNetworks([cidr ?? address, ...six]),
      }));
  });
}
