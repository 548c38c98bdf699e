# shellcheck shell=sh
# The script firewall.sh in a service's folder. It loads the rules of firewall.nft on the node.
# container-firewall.ts writes those rules, and defines the variables.
set -e
cd "${0%/*}"
# The service has no network yet, or no longer.
if [ ! -s gateway ] || [ -e removed ]; then exit 0; fi
[ -s firewall.nft ] || [ -e firewall.loaded ] || exit 0
exec 7>firewall.lock
flock 7
rules=$(cat firewall.nft)
read -r gateway <./gateway
read -r bridge <./bridge
subnet=${gateway%.*}

# addresses_of NUMBER: the address of that container, and those of its one-off copies.
addresses_of() {
  printf %s "$subnet.$1"
  for copy in *.copy-of; do
    if [ -e "$copy" ] && read -r original <"$copy" && [ "$original" = "$1" ]; then printf ', %s' "$subnet.${copy%.*}"; fi
  done
}

print_rules() {
  echo "define own_bridge = \"$bridge\""
  echo "define own_gateway = $gateway"
  if [ -s prefix6 ] && read -r prefix6 <./prefix6 && [ -n "$prefix6" ]; then
    echo "define own_subnet6 = $prefix6/64"
    echo "define own_gateway6 = ${prefix6}1"
  fi
  for number in $(echo "$rules" | grep -o '[$]container_[0-9]*' | cut -d _ -f 2 | sort -u); do
    echo "define container_$number = { $(addresses_of "$number") }"
  done
  echo "$RESET"
  if nft "list table $BRIDGE_TABLE" >/dev/null 2>&1; then echo "delete table $BRIDGE_TABLE"; fi
  echo "$rules"
}

if ! command -v nft >/dev/null; then
  if [ "$IS_ISOLATED" = false ]; then exit 0; fi
  echo 'nft is missing; install the package nftables' >&2
  exit 1
fi
print_rules >firewall.new
if ! cmp -s firewall.new firewall.loaded; then
  # A kernel may lack conntrack zones.
  nft -f firewall.new 2>/dev/null || grep -v 'zone set' firewall.new | nft -f /dev/stdin
  mv firewall.new firewall.loaded
fi
# The relay's connections have a loopback address at one end. The bridge exists only while a container runs.
setting=/proc/sys/net/ipv4/conf/$bridge/route_localnet
if [ -e "$setting" ]; then echo 1 >"$setting"; fi
