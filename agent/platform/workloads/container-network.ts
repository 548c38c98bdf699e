/** The shell commands that create and remove a service's network. They run in the service's folder, and may call `fail`. Pure. */
import { networkName } from './container-arguments.ts';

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

export function networkScript(service: string): { readonly up: string; readonly down: string } {
  const network = networkName(service);
  // Podman's own isolation also blocks the published ports of the node's other services, so it is only the fallback.
  const table = `inet ${network.replaceAll('-', '_')}`;
  const isolation = `table ${table}; delete table ${table}; table ${table} { chain forward { type filter hook forward priority -1; oifname $bridge iifname != $bridge ct state new ct status & dnat == 0 drop; }; }`;
  const allow = FORWARDING.map((rule) => `{ iptables -w -C FORWARD ${rule} || iptables -w -A FORWARD ${rule}; }`).join(
    ' && ',
  );
  return {
    up: `${MOVE_DNS_PORT}
isolate=true; if command -v nft; then isolate=false; fi
error=$({ podman network exists ${network} || podman network create --opt=isolate=$isolate ${network}; } 2>&1) || fail "its network cannot be created: $error"
set -- $(podman network inspect --format='{{(index .Subnets 0).Gateway}} {{.NetworkInterface}}' ${network})
bridge=$2; echo "$1" >gateway; echo "$bridge" >bridge
if [ $isolate = false ]; then
  error=$(nft "${isolation}" 2>&1) || fail "its network cannot be isolated: $error"
  error=$({ ${allow}; } 2>&1) || ! iptables -w -S FORWARD | grep -e '-P FORWARD DROP' || fail "the firewall blocks its network: $error"
fi`,
    down: [
      'bridge=$(cat bridge)',
      ...FORWARDING.map((rule) => `iptables -w -D FORWARD ${rule}`),
      `podman network rm -f ${network}`,
      `nft delete table ${table}`,
    ].join('; '),
  };
}
