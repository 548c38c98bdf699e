# shellcheck shell=sh
# A container's names and routes. container-names.ts, container-ports.ts and container-udp.ts define the variables and
# `print_hosts`.
# shellcheck disable=SC2154 # container.sh sets `gateway`, `subnet`, `prefix6` and `number`

# overwrite FILE SOURCE: in place, because the file is mounted, and without emptying it, because it is in use.
overwrite() {
  cat "$2" 1<>"$1"
  truncate --reference="$2" "$1"
}

# write_hosts PEERS: renews the marked lines.
write_hosts() {
  node=$gateway
  if [ "$NETWORK_MODE" = host ]; then node=127.0.0.1; fi
  grep -av '# roboNet$' "$NAME.hosts" >"$NAME.hosts.new" || true
  sed "s/^@node/$node/" "$1" >>"$NAME.hosts.new"
  overwrite "$NAME.hosts" "$NAME.hosts.new"
}

# write_resolv NAMESERVER
write_resolv() { print_resolv "$1" >"$NAME.resolv"; }

print_resolv() {
  search=$DNS_SEARCH
  if [ -z "$search" ] && [ -r /etc/resolv.conf ]; then
    while read -r key domains || [ -n "$key" ]; do
      if [ "$key" = search ]; then search=${search:+$search }$domains; fi
    done </etc/resolv.conf
  fi
  echo "nameserver $1"
  if is_podman '4.*'; then
    # Its DNS server forwards no name without a dot, so the search domains must come first.
    echo "search $PODMAN_DOMAIN $search"
  else
    [ -z "$search" ] || echo "search $search"
    echo options ndots:0
  fi
}

# Podman copies the node's file for a container on the host's network only when that starts.
copy_resolv() {
  copy=$(inspect '{{.ResolvConfPath}}') && [ -f "$copy" ] || return 0
  if [ -z "$DNS_SEARCH" ]; then
    cat /etc/resolv.conf
  else
    sed '/^search/d' /etc/resolv.conf
    printf '\nsearch %s\n' "$DNS_SEARCH"
  fi >"$NAME.resolv"
  overwrite "$copy" "$NAME.resolv"
}

# After the node's name servers or search domains have changed.
renew_resolv() {
  if [ "$COPIES_RESOLV" = true ]; then
    copy_resolv
  elif [ "$NETWORK_MODE" = private ] && [ -s "$NAME.resolv" ]; then
    lock
    read -r _ nameserver <"$NAME.resolv" || return 0
    # The container may have written its own, as a VPN client does.
    [ "$nameserver" = "$DOCKER_DNS" ] || [ "$nameserver" = "$gateway" ] || return 0
    print_resolv "$nameserver" >"$NAME.resolv.new"
    overwrite "$NAME.resolv" "$NAME.resolv.new"
  fi
}

# join_peers ID
join_peers() {
  [ "$NETWORK_MODE" = private ] || return 0
  echo "$1" >"$number.id"
  write_records
}

# Lets a container reach its own published ports, which Podman 4.3 does not.
allow_hairpin() {
  read -r bridge <./bridge
  for port in "/sys/class/net/$bridge/brif/"*; do
    read -r mode <"$port/hairpin_mode"
    [ "$mode" = 1 ] || ip link set dev "${port##*/}" type bridge_slave hairpin on
  done
}

# join_bridge PID: puts the container's port of the bridge into the interface group by which firewall.nft knows it.
join_bridge() {
  [ "$NETWORK_MODE" = private ] && [ -s firewall.nft ] || return 0
  # The bridge may be new, and then lacks a setting.
  sh ./firewall.sh || return
  grep -q '^table bridge' firewall.nft || return 0
  link=$(nsenter --target="$1" --net ip -oneline link show eth0) || return
  index=${link#*@if}
  port=$(ip -oneline link show | sed -n "s/^${index%%:*}: \([^@:]*\).*/\1/p")
  ip link set dev "$port" group "$PORT_GROUP"
}

# load_rules PID FILE...: replaces the rules in the network namespace of that process.
load_rules() {
  target=$1
  shift
  sed "s/@node/$gateway/; s/@subnet/$subnet/g; s/@prefix/$prefix6/g" "$@" | nsenter --target="$target" --net nft -f /dev/stdin
}

# A kernel may lack conntrack zones, or the match for sockets.
route_peers() { load_rules "$1" peers.nft peers.zones || load_rules "$1" peers.nft; }

# add_peers PID: sets `is_routed` if the container has the rules.
add_peers() {
  is_routed=false
  if [ "$NETWORK_MODE" = private ] && route_peers "$1"; then
    is_routed=true
    if [ "$MAY_BYPASS_DNS" = true ]; then write_hosts peers.virtual; fi
  elif [ "$NETWORK_MODE" != other ]; then
    write_hosts peers.direct
  fi
}

lock() {
  exec 9>"$NAME.lock"
  flock 9
}

# False for a one-off container, and for a process ID that is in use again.
is_own() { grep -qsF "/$UNIT" "/proc/$1/cgroup"; }

# connect PID: runs before the container's program.
connect() {
  lock
  if [ "$NETWORK_MODE" = private ]; then allow_hairpin; fi
  add_peers "$1"
  nameserver=$gateway
  # The rules include the one that keeps other containers away from the loopback addresses.
  if $is_routed && nsenter --target="$1" --net sh -c 'echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet'; then
    nameserver=$DOCKER_DNS
  fi
  is_own "$1" || return 0
  echo "$1" >"$NAME.init"
  write_resolv "$nameserver"
  add_zone
  join_relay "$1"
}

# add_addresses PID: runs after `connect`. A one-off container does not get the addresses of its original.
add_addresses() {
  commands=$(print_address_commands)
  [ -n "$commands" ] && is_own "$1" || return 0
  $is_routed && echo "$commands" | nsenter --target="$1" --net ip -batch -
}

renew_peers() {
  lock
  if [ -e "$NAME.init" ] && read -r pid <"$NAME.init" && is_own "$pid"; then
    add_peers "$pid"
    join_bridge "$pid"
  fi
}

# Must run after Podman has published the ports.
add_zone() {
  [ -n "$UDP_PORTS" ] || return 0
  zone=$(shuf -n 1 -i 1-65535)
  for hook in prerouting output; do
    chain="$TABLE zone_${hook}_$number"
    nft "add chain $chain { type filter hook $hook priority -300; }
      flush chain $chain
      add rule $chain udp dport { $UDP_PORTS } fib daddr type local ct original zone set $zone"
  done
}

remove_zone() {
  [ -n "$UDP_PORTS" ] || return 0
  for hook in prerouting output; do remove_chain "zone_${hook}_$number"; done
}

remove_chain() { nft "flush chain $TABLE $1; delete chain $TABLE $1" 2>/dev/null || true; }

# Must run before Podman binds the ports. A node may lack nft.
guard_ports() {
  [ -n "$PORT_GUARDS" ] || return 0
  # Even a deletion that fails waits for the kernel, which takes several times as long as a query.
  if nft "list chain $TABLE ports_$number" >/dev/null 2>&1; then remove_chain "ports_$number"; fi
  nft "table $TABLE { chain ports_$number { type filter hook input priority -3; $PORT_GUARDS; }; }" || true
}

unguard_ports() { [ -z "$PORT_GUARDS" ] || remove_chain "ports_$number"; }

# join_relay PID: applies the routes to other nodes' ports to a container in the host's network. Its packets differ
# from those of the node's programs only by their cgroup, which nft looks up when it loads the rule.
join_relay() {
  [ "$NETWORK_MODE" = host ] || return 0
  cgroup=$(sed -n "s|^0::/\(.*$UNIT\).*|\1|p" "/proc/$1/cgroup")
  level=$(echo "$cgroup" | tr / '\n' | wc -l)
  # Beside cgroup version 1, version 2 is mounted in a folder of its own.
  if [ -d /sys/fs/cgroup/unified ]; then cgroup=unified/$cgroup; fi
  own="socket cgroupv2 level $level \"$cgroup\""
  leave_relay
  nft "table $TABLE {
    chain node_zones { }
    chain node_routes { }
    chain host_zones_$PORT_GROUP { type filter hook output priority -300; $own jump node_zones; }
    chain host_routes_$PORT_GROUP { type nat hook output priority -101; $own jump node_routes; }
  }"
}

leave_relay() {
  [ "$NETWORK_MODE" = host ] || return 0
  for kind in zones routes; do remove_chain "host_${kind}_$PORT_GROUP"; done
}
