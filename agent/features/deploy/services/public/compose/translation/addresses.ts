/** `ipam`, `enable_ipv6`, `ipv4_address` and `ipv6_address`: the addresses of containers on their networks. */
import { hash } from 'node:crypto';
import { isIP } from 'node:net';
import ipaddr from 'ipaddr.js';
import { child, entriesOf, type Field, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import type { ContainerSpec, NetworkAddress } from '#agent/platform/workloads/container-spec.ts';
import { VIRTUAL_RANGE } from '#agent/platform/workloads/containers.ts';
import type { Draft } from './draft.ts';
import { nameInDocker } from './network.ts';

type Family = 4 | 6;
const FAMILIES: readonly Family[] = [4, 6];

/** The addresses from `first` to `last`, as numbers. */
interface Range {
  readonly family: Family;
  readonly first: bigint;
  readonly last: bigint;
  readonly cidr: string;
}

/** An entry of `ipam.config`. */
interface Pool {
  readonly at: Field['at'];
  readonly subnet: Range;
  /** The part of the subnet from which addresses are assigned. */
  readonly dynamic: Range;
  readonly gateway: string;
  readonly reserved: readonly string[];
}

/** A container, with its entry for one network. */
interface Attachment {
  readonly container: string;
  readonly entry: Field;
}

const numberOf = (address: string): bigint =>
  BigInt(`0x${Buffer.from(ipaddr.parse(address).toByteArray()).toString('hex')}`);

function addressOf(number: bigint, family: Family): string {
  const bytes = Buffer.from(number.toString(16).padStart(family === 4 ? 8 : 32, '0'), 'hex');
  return ipaddr.fromByteArray([...bytes]).toString();
}

/** Undefined unless the text is an address with a prefix length. */
function rangeOf(text: string): Range | undefined {
  const [, base = '', length = ''] = /^([\da-f.:]+)\/(\d{1,3})$/i.exec(text) ?? [];
  const family = isIP(base);
  const hostBits = BigInt((family === 4 ? 32 : 128) - Number(length));
  if ((family !== 4 && family !== 6) || hostBits < 0n) return undefined;
  const first = (numberOf(base) >> hostBits) << hostBits;
  return {
    family,
    first,
    last: first + (1n << hostBits) - 1n,
    cidr: `${addressOf(first, family)}/${String(Number(length))}`,
  };
}

const contains = ({ family, first, last }: Range, address: string): boolean =>
  isIP(address) === family && numberOf(address) >= first && numberOf(address) <= last;

/** The addresses that the node itself gives a meaning in containers, and those that no interface can have. */
const UNUSABLE = [
  '10.89.0.0/16',
  VIRTUAL_RANGE,
  '0.0.0.0/8',
  '127.0.0.0/8',
  '224.0.0.0/3',
  '::/8',
  'fe80::/10',
  'ff00::/8',
];
const unusableRangeOf = (address: string): string | undefined =>
  UNUSABLE.find((cidr) => contains(rangeOf(cidr) as Range, address));

/** Whether an address is in a subnet that one of the project's networks declares. */
export function isInDeclaredSubnet({ project }: Draft, address: string): boolean {
  return entriesOf(child(project.model, 'networks'))
    .flatMap(([, network]) => itemsOf(child(network, 'ipam', 'config')))
    .flatMap((pool) => rangeOf(textOf(child(pool, 'subnet'))) ?? [])
    .some((subnet) => contains(subnet, address));
}

/**
 * Gives each container its addresses. `services` has the Compose service of each container. On a network with a subnet,
 * a container without a fixed address gets one from a hash of its name, so that it is the same at each deployment.
 */
export function addAddresses(
  draft: Draft,
  services: ReadonlyMap<string, Field>,
  containers: Record<string, ContainerSpec>,
): void {
  const own = [...services].filter(([container]) => containers[container]?.network === undefined);
  let hasIpv6 = false;
  for (const [key, network] of entriesOf(child(draft.project.model, 'networks'))) {
    const attachments = own
      .flatMap(([container, service]) => {
        const entry = child(service, 'networks', key);
        return entry === undefined ? [] : { container, entry };
      })
      .toSorted((a, b) => (a.container < b.container ? -1 : 1));
    const pools = poolsOf(draft, network);
    if (child(network, 'enable_ipv4')?.value === true) draft.take(network, 'enable_ipv4');
    const wantsIpv6 =
      draft.take(network, 'enable_ipv6')?.value === true ||
      attachments.some(({ entry }) => child(entry, 'ipv6_address') !== undefined);
    hasIpv6 ||= wantsIpv6 && attachments.length > 0;
    for (const family of FAMILIES.filter((each) => each === 4 || wantsIpv6)) {
      const ofFamily = pools.filter(({ subnet }) => subnet.family === family);
      for (const [container, address] of addressesOn(draft, family, ofFamily, attachments)) {
        const spec = containers[container] as ContainerSpec;
        const addresses = [...(spec.addresses ?? []), { network: nameInDocker(draft, key), ...address }];
        // A server may listen only on its fixed address, and receives on its first.
        const isAssigned = (each: NetworkAddress): number => Number(each.isAssigned === true);
        containers[container] = { ...spec, addresses: addresses.toSorted((a, b) => isAssigned(a) - isAssigned(b)) };
      }
    }
  }
  // They are all on one network of the node.
  if (hasIpv6)
    for (const [container] of own) containers[container] = { ...(containers[container] as ContainerSpec), hasIpv6 };
}

function refuse({ findings }: Draft, at: Field['at'], text: string): never[] {
  findings.warn('networkAddress', at, text);
  return [];
}

function poolsOf(draft: Draft, network: Field): readonly Pool[] {
  if (child(network, 'ipam', 'driver')?.value === 'default') draft.take(network, 'ipam', 'driver');
  return itemsOf(draft.take(network, 'ipam', 'config')).flatMap((pool): Pool[] => {
    const { at } = pool;
    const subnet = rangeOf(textOf(child(pool, 'subnet')));
    if (subnet === undefined) return refuse(draft, at, 'subnet: expected a range such as 172.20.0.0/24');
    const dynamic = rangeOf(textOf(child(pool, 'ip_range')) || subnet.cidr);
    if (dynamic?.family !== subnet.family || dynamic.first < subnet.first || dynamic.last > subnet.last)
      return refuse(draft, at, `ip_range: expected a range within ${subnet.cidr}`);
    const given =
      textOf(child(pool, 'gateway')) || addressOf(subnet.first + BigInt(subnet.last > subnet.first), subnet.family);
    if (!contains(subnet, given)) return refuse(draft, at, `gateway: expected an address in ${subnet.cidr}`);
    const gateway = addressOf(numberOf(given), subnet.family);
    const unusable = unusableRangeOf(gateway);
    if (unusable !== undefined)
      return refuse(draft, at, `the addresses in ${unusable} are reserved; choose another subnet`);
    const reserved = entriesOf(child(pool, 'aux_addresses')).map(([, address]) => textOf(address));
    return [{ at, subnet, dynamic, gateway, reserved }];
  });
}

/** Returns the address of each container that gets one of this family on a network. */
function addressesOn(
  draft: Draft,
  family: Family,
  pools: readonly Pool[],
  attachments: readonly Attachment[],
): ReadonlyMap<string, Omit<NetworkAddress, 'network'>> {
  const key = `ipv${String(family)}_address`;
  const addresses = new Map<string, Omit<NetworkAddress, 'network'>>();
  const owners = new Map(pools.map(({ gateway }) => [gateway, 'the gateway']));
  const placeIn = (pool: Pool | undefined): Partial<NetworkAddress> =>
    pool === undefined ? {} : { subnet: pool.subnet.cidr, gateway: pool.gateway };
  const obstacleTo = (address: string): string | undefined => {
    const unusable = unusableRangeOf(address);
    if (unusable !== undefined) return `the addresses in ${unusable} are reserved; choose another`;
    if (owners.has(address)) return `${String(owners.get(address))} has the address ${address} already; choose another`;
    const isOutside = pools.length > 0 && !pools.some(({ subnet }) => contains(subnet, address));
    return isOutside ? `expected an address in ${pools.map(({ subnet }) => subnet.cidr).join(' or ')}` : undefined;
  };
  for (const { container, entry } of attachments) {
    const field = draft.take(entry, key);
    if (field === undefined) continue;
    const isValid = isIP(textOf(field)) === family && !textOf(field).includes('%');
    const address = isValid ? addressOf(numberOf(textOf(field)), family) : '';
    const obstacle = isValid ? obstacleTo(address) : `expected an IPv${String(family)} address`;
    if (obstacle !== undefined) {
      refuse(draft, field.at, `${key}: ${obstacle}`);
      continue;
    }
    owners.set(address, container);
    addresses.set(container, { address, ...placeIn(pools.find(({ subnet }) => contains(subnet, address))) });
  }
  const [pool] = pools;
  if (pool === undefined) return addresses;
  for (const { container } of attachments.filter((each) => !addresses.has(each.container))) {
    const address = freeAddress(pool, container, new Set([...owners.keys(), ...pool.reserved]));
    if (address === undefined) {
      refuse(draft, pool.at, `${pool.dynamic.cidr} has no free address for ${container}; choose a larger range`);
      continue;
    }
    owners.set(address, container);
    addresses.set(container, { address, ...placeIn(pool), isAssigned: true });
  }
  return addresses;
}

function freeAddress({ subnet, dynamic }: Pool, container: string, taken: ReadonlySet<string>): string | undefined {
  const count = dynamic.last - dynamic.first + 1n;
  const start = BigInt(hash('sha256', container, 'buffer').readUInt16BE());
  // The subnet's first and last addresses are not usable either.
  return Array.from({ length: taken.size + 3 }, (_, step) => dynamic.first + ((start + BigInt(step)) % count))
    .filter((number) => number !== subnet.first && number !== subnet.last)
    .map((number) => addressOf(number, subnet.family))
    .find((address) => !taken.has(address) && unusableRangeOf(address) === undefined);
}
