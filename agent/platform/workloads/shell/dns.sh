# shellcheck shell=sh
# Podman's DNS server, which reads every file in this folder as a network.
DNS_FOLDER=/run/containers/networks/aardvark-dns

# Sets `server` to its process ID.
is_dns_running() {
  read -r server <"$DNS_FOLDER/aardvark.pid" || [ -n "$server" ] || return
  read -r program <"/proc/$server/comm" && [ "$program" = aardvark-dns ]
} 2>/dev/null

reload_dns() {
  if is_dns_running; then kill -HUP "$server"; fi
}

# Gives the server the peers as a second network, because Podman rewrites the first one's file without a lock.
# A line with a container's ID makes it a member. The server needs an address of its own for each file.
write_records() (
  set -- ./*.id
  [ -e "$1" ] || exit 0
  exec 8>records.lock
  flock 8
  read -r name <network
  read -r address <gateway
  records=$DNS_FOLDER/$name.peers
  draft=$DNS_FOLDER.$name
  {
    echo "127.${address#*.}"
    for member in ./*.id; do
      if read -r member <"$member"; then echo "$member   _member"; fi
    done
    cat peers.records
  } >"$draft"
  if cmp -s "$draft" "$records"; then exec rm "$draft"; fi
  [ -d "$DNS_FOLDER" ] || mkdir -p "$DNS_FOLDER"
  mv "$draft" "$records"
  reload_dns
)

# follow_node FOLDER: the server reads the node's resolv.conf only on a signal.
# A running service's scripts may lack `on_resolv`.
follow_node() {
  reload_dns
  for script in "$1"/*/*.sh; do
    if grep -qs '^on_resolv' "$script"; then sh "$script" resolv || [ ! -e "$script" ]; fi
  done
}
