/** This node's networks, and where it reaches the other members. */
import { type Lan, lansOf } from './public/lans.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { fixedInterfaces, inNetworks, isContainerInterface } from '#core/node/own-interfaces.ts';
import { isLocalAddress, parseAddress } from '#mesh/membership/address-policy.ts';
import { type Hops, type Network, OWN_HOST } from './pool.ts';

const isLoopback = inNetworks(['127.0.0.0/8', '::1']);

export class Networks implements Network {
  hops: Hops | undefined;
  lans: readonly Lan[] = [];
  /** This node's IPv4 addresses, without loopback and floating addresses. */
  addresses: readonly { readonly address: string; readonly isContainer: boolean }[] = [];
  /** Whether a client is a container of this node, or uses loopback. */
  isInternal: (client: string) => boolean = () => false;
  readonly #members: Pick<Platform['members'], 'list'>;
  readonly #addressesOf: (node: string) => readonly string[];
  #interfacesText = '';
  #hosts = new Map<string, string>();
  #isNeighbour: (client: string) => boolean = () => false;

  constructor(members: Pick<Platform['members'], 'list'>, addressesOf: (node: string) => readonly string[]) {
    this.#members = members;
    this.#addressesOf = addressesOf;
  }

  refresh(): void {
    const interfaces = fixedInterfaces();
    const text = JSON.stringify(interfaces);
    if (text !== this.#interfacesText) this.#readInterfaces(interfaces);
    this.#interfacesText = text;
    const hostOf = (node: string, address: string | null): string => {
      const host = parseAddress(address ?? '', 1)?.host.replace(/^::ffff:(?=\d+\.)/, '') ?? '';
      // Many programs listen only on IPv4, also where the members' link uses IPv6.
      const lan = host.includes(':') ? this.lans.find((each) => each.contains(host)) : undefined;
      return (lan && this.#addressesOf(node).find((each) => lan.contains(each))) ?? host;
    };
    this.#hosts = new Map(
      this.#members.list().map(({ aid, self, address }) => [aid, self ? OWN_HOST : hostOf(aid, address)]),
    );
  }

  hostOf(node: string, avoidsLoopback = false): string | undefined {
    const host = this.#hosts.get(node);
    return avoidsLoopback && host === OWN_HOST ? this.lans[0]?.address : host;
  }

  nameOf(node: string): string {
    return this.#members.list().find(({ aid }) => aid === node)?.name ?? node.slice(0, 15);
  }

  /**
   * Whether a client may be a container of the mesh. A container on another node, or on the host's network, connects
   * from its node's address.
   */
  mayBeContainer(client: string): boolean {
    return this.#members
      .list()
      .filter(({ capabilities }) => capabilities?.skills.includes(CONTAINERS_SKILL))
      .some(({ aid }) => this.#hosts.get(aid) === client || this.#addressesOf(aid).includes(client));
  }

  isOnThisNode(client: string): boolean {
    return this.isInternal(client) || this.addresses.some(({ address }) => address === client);
  }

  /** Whether a client is a program of this node, or one of its containers with `network_mode: host`. */
  isInHostNetwork(client: string): boolean {
    return isLoopback(client) || this.addresses.some(({ address }) => address === client);
  }

  isLocal(client: string): boolean {
    return isLocalAddress(client) || this.#isNeighbour(client);
  }

  #readInterfaces(interfaces: ReturnType<typeof fixedInterfaces>): void {
    const all = Object.entries(interfaces).flatMap(([device, infos]) =>
      infos.filter(({ internal }) => !internal).map((info) => ({ ...info, device })),
    );
    const four = all.filter(({ family }) => family === 'IPv4');
    this.addresses = four.map(({ address, device }) => ({ address, isContainer: isContainerInterface(device) }));
    this.lans = lansOf(interfaces);
    const bridges = all.flatMap(({ device, cidr }) => (isContainerInterface(device) ? (cidr ?? []) : []));
    this.isInternal = inNetworks(['127.0.0.0/8', '::1', ...bridges]);
    // Machines on a LAN with IPv6 use public addresses.
    this.#isNeighbour = inNetworks(all.flatMap(({ cidr }) => (cidr?.endsWith('/64') === true ? [cidr] : [])));
  }
}
