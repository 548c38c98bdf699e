/** A container's /etc/hosts and /etc/resolv.conf, as Docker writes them, and where it finds its peers. Pure. */
import { join } from 'node:path';
import { namesOf } from './container-arguments.ts';
import { DOCKER_DNS, PEER_FUNCTIONS, PODMAN_DOMAIN } from './container-peers.ts';
import {
  networkOwnerOf,
  type PlannedContainer,
  type ScriptPart,
  type ServiceContext,
  specsOf,
} from './container-plan.ts';
import type { ContainerSpec } from './container-spec.ts';
import { containerUnit } from './container-units.ts';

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

/** Otherwise its resolv.conf is Podman's, or its own. */
const usesDockerDns = (spec: ContainerSpec): boolean =>
  spec.network === undefined && (spec.dns ?? []).length === 0 && !hasMount(spec, RESOLV_CONF);

/**
 * `create_hosts` and `join_peers` run before each start, and need the container's `$id`. `on_created PID` runs before
 * its program, and adds the routes to the peers. `renew_peers` applies changed ones.
 * Podman 4's DNS server forwards no name without a dot, so there the search domains must come first.
 */
export function nameResolutionOf(
  context: ServiceContext,
  { name, hasOwnFirewall }: PlannedContainer,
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
  // With its own DNS servers, Podman 4.3 does not resolve the other containers.
  const siblings = plan.containers.flatMap(({ name: other, hostNumber }) =>
    dns.length === 0 || hostNumber === undefined
      ? []
      : `$subnet.${String(hostNumber)}\t${namesOf(service.name, other, specs[other] as ContainerSpec).join(' ')}`,
  );
  const lines = [
    network === 'host' ? '$(cat /etc/hosts)' : DOCKER_HOSTS,
    ...Object.entries(extraHosts).map(([host, address]) => `${address === 'host-gateway' ? node : address}\t${host}`),
    ...(network === undefined ? [`$subnet.$number\t${hostname}`, ...siblings] : []),
  ];
  const direct = `write_hosts ${name}.hosts peers.direct ${node}`;
  const mayBypassDns = !usesDockerDns(spec) || hasOwnFirewall === true;
  // The rules include the one that keeps other containers away from the loopback addresses.
  const routed = `allow_hairpin || true
  if route_peers "$1"; then
    if nsenter --target="$1" --net sh -c 'echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet'; then
      nameserver=${DOCKER_DNS}
    fi
    ${mayBypassDns ? `write_hosts ${name}.hosts peers.virtual ${node}` : ''}
  else ${direct}; fi`;
  const search =
    dnsSearch.length === 0 ? `$(sed -n 's/^search[[:space:]]//p' ${RESOLV_CONF} | xargs)` : dnsSearch.join(' ');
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
    functions: `${PEER_FUNCTIONS}
nameserver=$gateway
write_resolv() {
  search="${search}"
  echo "nameserver $nameserver"
  if grep -q ' 4\\.' version; then echo "search ${PODMAN_DOMAIN} $search"; return; fi
  [ -z "$search" ] || echo "search $search"
  echo options ndots:0
} >${name}.resolv
create_hosts() { printf '%s\\n' "${lines.join('\n')}" >${name}.hosts; write_resolv; }
join_peers() { ${network === undefined ? 'echo "$id" >"$number.id"; write_records' : 'true'}; }
lock() { exec 9>${name}.lock; flock 9; }
is_own() { grep -qsF '/${containerUnit(service.name, name)}' "/proc/$1/cgroup"; }
add_peers() {
  ${network === undefined ? routed : network === 'host' ? direct : 'true'}
}
on_created() { lock; add_peers "$1"; if is_own "$1"; then echo "$1" >${name}.init; write_resolv; fi; }
renew_peers() {
  lock
  if [ -e "$number.id" ]; then write_records; fi
  if pid=$(cat ${name}.init 2>/dev/null) && is_own "$pid"; then add_peers "$pid"; fi
}`,
  };
}
