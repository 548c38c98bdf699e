/** A container's /etc/hosts and /etc/resolv.conf, as Docker writes them, and where it finds its peers. Pure. */
import { isIPv4 } from 'node:net';
import { join } from 'node:path';
import { addressCommands } from './container-addresses.ts';
import { containerUnit, namesOf, qualifiedNamesOf, shellFunction, shellVariables } from './container-arguments.ts';
import { portGroupOf } from './container-firewall.ts';
import { DOCKER_DNS, PODMAN_DOMAIN } from './container-peers.ts';
import {
  networkOwnerOf,
  type PlannedContainer,
  type ScriptPart,
  type ServiceContext,
  specsOf,
} from './container-plan.ts';
import type { Containers, ContainerSpec } from './container-spec.ts';

const DOCKER_HOSTS = `127.0.0.1\tlocalhost
::1\tlocalhost ip6-localhost ip6-loopback
fe00::0\tip6-localnet
ff00::0\tip6-mcastprefix
ff02::1\tip6-allnodes
ff02::2\tip6-allrouters`;

const HOSTS = '/etc/hosts';
const RESOLV_CONF = '/etc/resolv.conf';

const hasMount = ({ mounts = [] }: ContainerSpec, path: string): boolean =>
  mounts.some(({ target }) => target === path);

/** Whether the container gets a Docker-style resolv.conf. Otherwise it uses Podman's, or one that it mounts. */
const usesDockerDns = (spec: ContainerSpec): boolean =>
  spec.network === undefined && (spec.dns ?? []).length === 0 && !hasMount(spec, RESOLV_CONF);

/** Returns the names of a sibling that go into a container's hosts file, because the DNS server would not serve it. */
export function listedNames(
  service: string,
  specs: Containers,
  own: ContainerSpec,
  sibling: string,
): readonly string[] {
  const { networks = [], internalNetworks = [], dns = [] } = own;
  const spec = specs[sibling] as ContainerSpec;
  // With its own DNS servers, Podman 4.3 does not resolve the other containers.
  if (dns.length > 0) return [...namesOf(service, sibling, spec), ...qualifiedNamesOf(service, sibling, spec)];
  const shared = networks.filter((network) => spec.networks?.includes(network));
  // The DNS server knows one network, so it would answer with every container that has the alias.
  const contested = (spec.aliases ?? []).filter(
    (alias) =>
      Object.values(specs).some((other) => other !== spec && other.aliases?.includes(alias)) &&
      (spec.aliasNetworks?.[alias] ?? shared).some((network) => shared.includes(network)),
  );
  // An internal container's reverse look-ups are rejected, for which some resolvers wait.
  const isReverseNeeded = shared.length > 0 && internalNetworks.length === networks.length;
  return isReverseNeeded ? [sibling, ...contested] : contested;
}

/**
 * Returns the options and shell definitions with which shell/routes.sh sets up a container's name resolution.
 * `print_hosts` needs the container's `$id`.
 */
export function nameResolutionOf(
  context: ServiceContext,
  { name, hasOwnFirewall, hostNumber: ownNumber }: PlannedContainer,
  spec: ContainerSpec,
): ScriptPart {
  const { service, group, plan, folder } = context;
  const { network, hostname = '$(printf %.12s "$id")', extraHosts = {}, dns = [], dnsSearch = [], readOnly } = spec;
  const specs = specsOf(group);
  const ownerOf = (each: string): string => {
    const owner = networkOwnerOf(specs[each] as ContainerSpec);
    return owner === undefined ? each : ownerOf(owner);
  };
  const node = network === 'host' ? '127.0.0.1' : '$gateway';
  const siblings = plan.containers.flatMap(({ name: other, hostNumber }) => {
    const names = hostNumber === undefined ? [] : listedNames(service.name, specs, spec, other);
    return names.length === 0 ? [] : `$subnet.${String(hostNumber)}\t${names.join(' ')}`;
  });
  const fullName = spec.domainName === undefined ? '' : `${hostname}.${spec.domainName} `;
  const ownAddress = spec.addresses?.find(({ address }) => isIPv4(address))?.address ?? '$subnet.$number';
  const lines = [
    network === 'host' ? '$(cat /etc/hosts)' : DOCKER_HOSTS,
    ...Object.entries(extraHosts).flatMap(([host, addresses]) =>
      [addresses].flat().map((address) => `${address === 'host-gateway' ? node : address}\t${host}`),
    ),
    ...(network === undefined ? [`${ownAddress}\t${fullName}${hostname}`, ...siblings] : []),
  ];
  // A guest has the number of the container whose place in the firewall it takes.
  const twin = plan.containers.find(({ hostNumber }) => hostNumber !== undefined && hostNumber === ownNumber);
  const variables = shellVariables({
    NETWORK_MODE: network === undefined ? 'private' : network === 'host' ? 'host' : 'other',
    MAY_BYPASS_DNS: !usesDockerDns(spec) || hasOwnFirewall === true,
    COPIES_RESOLV: network === 'host' && dns.length === 0 && !hasMount(spec, RESOLV_CONF),
    DNS_SEARCH: dnsSearch.join(' '),
    UNIT: containerUnit(service.name, name),
    PORT_GROUP: portGroupOf(service.name, twin?.name ?? name),
    DOCKER_DNS,
    PODMAN_DOMAIN,
  });
  const owner = ownerOf(name);
  const access = readOnly === true ? 'ro' : 'rw';
  const mount = (source: string, target: string): readonly string[] =>
    hasMount(spec, target) ? [] : [`--volume=${join(folder, source)}:${target}:${access},nosuid,nodev`];
  return {
    options: [
      '--no-hosts',
      ...mount(`${owner}.hosts`, HOSTS),
      ...(usesDockerDns(specs[owner] as ContainerSpec) ? mount(`${owner}.resolv`, RESOLV_CONF) : []),
    ],
    definitions:
      variables + addressCommands(spec) + shellFunction('print_hosts', `printf '%s\\n' "${lines.join('\n')}"`),
  };
}
