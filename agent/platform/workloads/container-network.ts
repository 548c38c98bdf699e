/** The shell commands that create and remove a service's network. They run in the service's folder, and may call `fail`. Pure. */
import { DYNAMIC_UIDS } from '../sandbox/accounts.ts';

/**
 * Podman's DNS server takes port 53 on each bridge, so that Pi-hole or dnsmasq could not run on the node. With this setting, the firewall redirects
 * the containers' queries to another port. A server that is already running would keep its port, so the setting waits until there is none.
 */
const MOVE_DNS_PORT = `settings=/etc/containers/containers.conf.d/robonet.conf
if [ ! -e $settings ] && ! grep -qs aardvark "/proc/$(cat /run/containers/networks/aardvark-dns/aardvark.pid)/comm"; then
  mkdir -p \${settings%/*} && printf '# Written by roboNet, so that port 53 stays free.\\n[network]\\ndns_bind_port = 10053\\n' >$settings.$$ && mv $settings.$$ $settings
fi`;

/** Docker and ufw set the policy of the FORWARD chain to DROP, under which a published port answers only on the node itself. */
const FORWARDING = ['-i $bridge -j ACCEPT', '-o $bridge -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT'];

/** Where Podman keeps each network, as NAME.json. */
export const NETWORKS_FOLDER = '/etc/containers/networks';
/** Podman's DNS server reads every file here as a network. */
export const DNS_FOLDER = '/run/containers/networks/aardvark-dns';
export const RELOAD_DNS = `server=$(cat ${DNS_FOLDER}/aardvark.pid 2>/dev/null) || true
  if grep -qs aardvark "/proc/$server/comm"; then kill -HUP "$server"; fi`;

export const tableOf = (service: string): string => `inet robonet_${service.replaceAll('-', '_')}`;

/** Tasks, shells, workers and services without containers have dynamic users. They reach only published ports. */
const SANDBOX_CHAIN =
  'chain sandboxes { type filter hook output priority -1; oifname $bridge ' +
  `meta skuid ${String(DYNAMIC_UIDS.first)}-${String(DYNAMIC_UIDS.last)} ct state new ct status & dnat == 0 reject; }`;

/** For a service that release 0.2 started, and that still runs. */
export function addSandboxChain(service: string): string {
  const table = tableOf(service);
  return `nft list table ${table} || exit 0
nft list chain ${table} sandboxes && exit 0
bridge=$(podman network inspect --format='{{.NetworkInterface}}' robonet-${service}) || exit 0
nft "table ${table} { ${SANDBOX_CHAIN}; }"`;
}

/** The service that a file in `NETWORKS_FOLDER` belongs to. */
export const serviceOfNetwork = (file: string): string | undefined =>
  /^robonet-([a-z\d-]+)\.[\da-f]{8}\.json$/.exec(file)?.[1];

/** Whether a container failed to start because an interrupted start or stop left its address or interface behind. */
export const isNetworkDamaged = (failure: string): boolean => /IPAM error|netavark|network not found/i.test(failure);

/**
 * Writes the files `network`, `bridge` and, last, `gateway`. A network from before a reboot is used again. A new one
 * gets a new name, because Podman keeps the addresses of killed containers reserved under the old name.
 */
export function createNetwork(service: string, isOffline = false): string {
  const table = tableOf(service);
  // Podman's own isolation also blocks the published ports of the node's other services, so it is only the fallback.
  const isolation =
    'chain forward { type filter hook forward priority -1; ' +
    'oifname $bridge iifname != $bridge ct state new ct status & dnat == 0 drop; }';
  // Podman lets the bridge route loopback addresses, and a container can send raw packets.
  const loopback =
    'chain loopback { type filter hook prerouting priority -300; ' +
    'iifname $bridge ip daddr 127.0.0.0/8 drop; iifname $bridge ip saddr 127.0.0.0/8 drop; }';
  // Containers find each other through Podman's DNS server on the node, and answer the node's health checks.
  const offline =
    'chain offline_forward { type filter hook forward priority -2; iifname $bridge oifname != $bridge reject; }; ' +
    'chain offline_input { type filter hook input priority -2; ct direction reply accept; ' +
    'iifname $bridge ip daddr $1 udp dport { 53, 10053 } accept; iifname $bridge reject; }';
  const disconnect = `error=$(nft "table ${table} { ${offline}; }" 2>&1) || fail "it cannot be disconnected: $error"\n`;
  const allow = FORWARDING.map((rule) => `{ iptables -w -C FORWARD ${rule} || iptables -w -A FORWARD ${rule}; }`);
  return `${MOVE_DNS_PORT}
isolate=true; if command -v nft; then isolate=false; fi
network=$(podman network ls --quiet | grep -m 1 '^robonet-${service}\\.')
if [ -z "$network" ]; then
  network=robonet-${service}.$(cut -c 1-8 /proc/sys/kernel/random/uuid)
  error=$(podman network create --opt=isolate=$isolate "$network" 2>&1) || fail "its network cannot be created: $error"
fi
set -- $(podman network inspect --format='{{(index .Subnets 0).Gateway}} {{.NetworkInterface}}' "$network")
[ $# = 2 ] || fail 'network not found'
bridge=$2
if [ $isolate = false ]; then
  error=$(nft "table ${table}; delete table ${table}; table ${table} { ${isolation}; ${loopback}; ${SANDBOX_CHAIN}; }" 2>&1) ||
    fail "its network cannot be isolated: $error"
  error=$({ ${allow.join(' && ')}; } 2>&1) || ! iptables -w -S FORWARD | grep -e '-P FORWARD DROP' ||
    fail "the firewall blocks its network: $error"
fi
${isOffline ? disconnect : ''}echo "$network" >network; echo "$bridge" >bridge; echo "$1" >gateway`;
}

/**
 * Removes the service's containers and networks, and what a killed Podman leaves behind: namespaces, the bridge, DNS
 * records and the rules of published ports. The network goes last, so that an interrupted run can be repeated.
 */
export function removeNetwork(service: string): string {
  return `podman ps --all --format='{{.Names}}' | grep '^robonet-${service}\\.' |
  xargs -r -n 1 podman rm --force --ignore --depend --time=0
for network in $(podman network ls --quiet | grep -x 'robonet-${service}\\(\\..*\\)\\?'); do
  set -- $(podman network inspect --format='{{.NetworkInterface}} {{.ID}}' "$network")
  [ $# = 2 ] || continue
  bridge=$1
  ip -oneline link show master "$bridge" | grep -o 'netns-[0-9a-f-]*$' | xargs -r -n 1 ip netns delete
  rm -f "${DNS_FOLDER}/$network" "${DNS_FOLDER}/$network.peers"
  ${RELOAD_DNS}
  ip link delete "$bridge"
  iptables -w -t nat -S NETAVARK-HOSTPORT-DNAT | grep -F "name: $network id:" | sed 's/^-A/-D/' |
    xargs -r -L 1 iptables -w -t nat
  nft list table inet netavark | grep -o "nv_$(printf %.8s "$2")_[0-9a-z_]*_dnat" | sort -u |
    xargs -r -n 1 nft flush chain inet netavark
  ${FORWARDING.map((rule) => `iptables -w -D FORWARD ${rule}`).join('\n  ')}
  podman network rm --force "$network"
done
nft delete table ${tableOf(service)}`;
}
