# shellcheck shell=sh
# Creates and removes the network of $SERVICE. Its rules are in the nftables table $TABLE.

# The server takes port 53 on each bridge, so that Pi-hole or dnsmasq could not run on the node. With this setting, the
# firewall redirects the containers' queries to another port. A running server would keep its port, so the setting
# waits until there is none.
move_dns_port() {
  settings=/etc/containers/containers.conf.d/robonet.conf
  if [ -e $settings ] || is_dns_running; then return; fi
  mkdir -p "${settings%/*}" &&
    printf '# Written by roboNet, so that port 53 stays free.\n[network]\ndns_bind_port = 10053\n' >$settings.$$ &&
    mv $settings.$$ $settings
}

# Tasks, shells, workers and services without containers have dynamic users. They reach only published ports.
sandbox_chain() {
  echo "chain sandboxes {
    type filter hook output priority -1
    oifname $bridge meta skuid $SANDBOX_UIDS ct state new ct status & dnat == 0 reject
  }"
}

# For a running service whose table lacks the chain.
add_sandbox_chain() {
  nft "list table $TABLE" || return 0
  nft "list chain $TABLE sandboxes" && return 0
  bridge=$(podman network inspect --format='{{.NetworkInterface}}' "robonet-$SERVICE") || return 0
  nft "table $TABLE { $(sandbox_chain); }"
}

# Another service's rules may still lead to an address of this network that its earlier owner had, so the mark must fit.
# The second chain is needed because Podman lets the bridge route loopback addresses, and a container can send raw packets.
isolate() {
  nft "table $TABLE
    delete table $TABLE
    table $TABLE {
      chain forward {
        type filter hook forward priority -1
        oifname $bridge iifname != $bridge ct state new ct status & dnat == 0 drop
        oifname $bridge ct state new ct original ip daddr $VIRTUAL_RANGE ct mark != $MARK drop
      }
      chain loopback {
        type filter hook prerouting priority -300
        iifname $bridge ip daddr 127.0.0.0/8 drop
        iifname $bridge ip saddr 127.0.0.0/8 drop
      }
      $(sandbox_chain)
    }"
}

# Containers still find each other through the DNS server on the node, and answer the node's health checks.
disconnect() {
  nft "table $TABLE {
    chain offline_forward {
      type filter hook forward priority -2
      iifname $bridge oifname != $bridge reject
    }
    chain offline_input {
      type filter hook input priority -2
      ct direction reply accept
      iifname $bridge ip daddr $gateway udp dport { 53, 10053 } accept
      iifname $bridge reject
    }
  }"
}

# Docker and ufw set the policy of the FORWARD chain to DROP, under which a published port answers only on the node.
# Each function takes the command of iptables.
outbound_rule() { iptables -w "$1" FORWARD -i "$bridge" -j ACCEPT; }
inbound_rule() { iptables -w "$1" FORWARD -o "$bridge" -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT; }

allow_forwarding() {
  outbound_rule -C || outbound_rule -A || return
  inbound_rule -C || inbound_rule -A
}

# admit HOOK RULE: a drop in one table overrules an accept in another, so the rule goes into each chain of the node's
# own firewall that drops by default. The chains of iptables must get their rules from iptables.
admit() {
  printf '%s\n' "$ruleset" | awk -v hook="hook $1 " -v rule="$2" '
    $1 == "table" { table = $2 " " $3 }
    $1 == "chain" { chain = $2; isHooked = 0; drops = 0 }
    index($0, hook) { isHooked = table ~ /^(ip|inet) / && table chain !~ /^ip filter[A-Z]+$/ }
    index($0, rule) { isHooked = 0 }
    /policy drop|^[ \t]*((counter|log) (.* )?)?(drop|reject)/ { drops = 1 }
    $1 == "}" && isHooked && drops { print "insert rule", table, chain, rule; isHooked = 0 }
  ' | while read -r command; do nft "$command"; done
}

dns_rule() { iptables -w "$1" INPUT -i "$bridge" -p udp -m multiport --dports 53,10053 -j ACCEPT; }
relay_rule() { iptables -w "$1" INPUT -i "$bridge" -d 127.0.0.0/8 -m conntrack --ctstate DNAT -j ACCEPT; }

# Docker's DNS server is inside each container, where no firewall of the node applies. Nor does one to its networks.
allow_own_network() {
  ruleset=$(nft --terse --stateless list ruleset)
  admit input "iifname \"$bridge\" udp dport { 53, 10053 } accept"
  admit forward "iifname \"$bridge\" oifname \"$bridge\" accept"
  admit input "iifname \"$bridge\" ip daddr 127.0.0.0/8 ct status dnat accept"
  admit forward "ct original ip daddr $VIRTUAL_RANGE ct status dnat accept"
  if iptables -w -S INPUT | grep -E 'INPUT (-j )?(DROP|REJECT)'; then
    dns_rule -C || dns_rule -I
    relay_rule -C || relay_rule -I
  fi
}

# Prints the name of a network from before a reboot. Reading Podman's files takes far less time than starting Podman.
find_network() {
  set -- "$NETWORKS_FOLDER/robonet-$SERVICE".*.json
  # A power cut can leave an empty file beside the network that replaces it.
  while [ $# -gt 1 ] && [ ! -s "$1" ]; do shift; done
  if [ -s "$1" ]; then
    basename "$1" .json
  elif [ ! -d "$NETWORKS_FOLDER" ]; then
    podman network ls --quiet | grep -m 1 "^robonet-$SERVICE\\."
  fi
}

describe_network() { cat "$NETWORKS_FOLDER/$network.json" || podman network inspect "$network"; }

# Prints the network's IPv6 addresses without their last group, as in `fd01:2:3:4::`. Prints nothing without IPv6.
find_prefix6() { describe_network | sed -n 's/.*"gateway": *"\([0-9a-f:]*::\)1".*/\1/p'; }

# Prints the first value of this key in the network's JSON.
network_field() {
  description=$(describe_network) || return
  rest=${description#*\""$1"\":*\"}
  [ "$rest" != "$description" ] && echo "${rest%%\"*}"
}

# Writes NAME.found for each container that Podman has, so that its start need not ask again. See `on_run`.
find_containers() {
  set --
  for name in $CONTAINERS; do set -- "$@" "robonet-$SERVICE.$name"; done
  podman container inspect --format="{{.Name}} $CONTAINER_FACTS" "$@" |
    while read -r container facts; do echo "$facts" >"${container#"robonet-$SERVICE."}.found"; done
}

# Writes the files `network`, `bridge`, `prefix6` and, last, `gateway`. A new network gets a new name, because Podman keeps the
# addresses of killed containers reserved under the old name.
create_network() {
  move_dns_port
  # Podman's own isolation also blocks the published ports of the node's other services, so it is only the fallback.
  lacks_nft=true
  if command -v nft; then lacks_nft=false; fi
  network=$(find_network)
  had_ipv6=false
  if [ -n "$network" ] && [ -n "$(find_prefix6)" ]; then had_ipv6=true; fi
  if [ -n "$network" ] && [ $had_ipv6 != "$HAS_IPV6" ]; then
    remove_service
    network=$(find_network)
    [ -z "$network" ] || fail 'its network cannot be replaced'
  fi
  if [ -z "$network" ]; then
    network=robonet-$SERVICE.$(cut -c 1-8 /proc/sys/kernel/random/uuid)
    error=$(podman network create --opt=isolate=$lacks_nft --ipv6="$HAS_IPV6" "$network" 2>&1) ||
      fail "its network cannot be created: $error"
    # A service's network is removed after its containers, so none of them exists.
    for name in $CONTAINERS; do : >"$name.found"; done
  else
    find_containers &
  fi
  gateway=$(network_field gateway) || fail 'network not found'
  bridge=$(network_field network_interface) || fail 'network not found'
  prefix6=$(find_prefix6)
  if [ $lacks_nft = false ]; then
    error=$(isolate 2>&1) || fail "its network cannot be isolated: $error"
    # During an update, that table pauses the network's outside traffic.
    if nft "list set $TRAFFIC_TABLE bridges"; then
      error=$(nft "add element $TRAFFIC_TABLE bridges { \"$bridge\" }" 2>&1) || fail "its traffic cannot be paused: $error"
    fi
    if nft "list set $BRIDGE_TRAFFIC_TABLE subnets"; then
      error=$(nft "add element $BRIDGE_TRAFFIC_TABLE subnets { ${gateway%.*}.0/24 }" 2>&1) || fail "its traffic cannot be paused: $error"
    fi
    if [ -n "$prefix6" ] && nft "list set $BRIDGE_TRAFFIC_TABLE subnets6"; then
      error=$(nft "add element $BRIDGE_TRAFFIC_TABLE subnets6 { $prefix6/64 }" 2>&1) || fail "its traffic cannot be paused: $error"
    fi
    allow_own_network
    if ! error=$(allow_forwarding 2>&1) && iptables -w -S FORWARD | grep -e '-P FORWARD DROP'; then
      fail "the firewall blocks its network: $error"
    fi
  fi
  if [ "$IS_OFFLINE" = true ]; then
    error=$(disconnect 2>&1) || fail "it cannot be disconnected: $error"
  fi
  wait
  echo "$network" >network
  echo "$bridge" >bridge
  echo "$prefix6" >prefix6
  echo "$gateway" >gateway
}

# Also removes what a killed Podman leaves behind: namespaces, the bridge, DNS records and the rules of published ports.
remove_network() {
  found=$(podman network inspect --format='{{.NetworkInterface}} {{.ID}}' "$1") || return
  bridge=${found% *}
  ip -oneline link show master "$bridge" | grep -o 'netns-[0-9a-f-]*$' | xargs -r -n 1 ip netns delete
  rm -f "$DNS_FOLDER/$1" "$DNS_FOLDER/$1.peers"
  reload_dns
  ip link delete "$bridge"
  # Another network may get the name of this bridge.
  nft "flush set $TRAFFIC_TABLE bridges"
  nft "flush set $BRIDGE_TRAFFIC_TABLE subnets"
  iptables -w -t nat -S NETAVARK-HOSTPORT-DNAT | grep -F "name: $1 id:" | sed 's/^-A/-D/' |
    xargs -r -L 1 iptables -w -t nat
  nft list table inet netavark | grep -o "nv_$(printf %.8s "${found#* }")_[0-9a-z_]*_dnat" | sort -u |
    xargs -r -n 1 nft flush chain inet netavark
  outbound_rule -D
  inbound_rule -D
  podman network rm --force "$1"
}

# Ends what runs for a stopped service. Its containers and their network stay, as they do through a reboot.
suspend_service() {
  rm -f "$DNS_FOLDER/robonet-$SERVICE".*.peers
  reload_dns
  # Each deletion waits for the kernel.
  nft "delete table $TABLE" &
  nft "delete table $BRIDGE_TABLE" &
  wait
} >/dev/null 2>&1

# Removes everything but the volumes. The network goes after the containers, so that an interrupted run can be repeated.
remove_service() {
  with_containers keep_containers || return
  podman ps --all --format='{{.Names}}' | grep "^robonet-$SERVICE\\." |
    xargs -r -n 1 podman rm --force --ignore --depend --time=0
  if known=$(podman network ls --quiet); then
    own=$(echo "$known" | grep -x "robonet-$SERVICE\\(\\..*\\)\\?")
    for each in $own; do remove_network "$each"; done
    # Podman does not list a network whose file a power cut has damaged.
    [ -n "$own" ] || rm -f "$NETWORKS_FOLDER/robonet-$SERVICE".*.json
  fi
  nft "delete table $TABLE"
  nft "delete table $BRIDGE_TABLE"
  forget_removed_containers
  rm -rf "$CONTAINER_DATA/.files/${SERVICE:?}"
}
