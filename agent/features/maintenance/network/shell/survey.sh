# shellcheck shell=sh
# Reads the network's state, and changes nothing.
export LC_ALL=C.UTF-8

# part NAME COMMAND...: prints one line, with the command's output in base64. It is empty if the command fails.
part() {
  name=$1
  shift
  printf '%s\t%s\n' "$name" "$("$@" 2>/dev/null </dev/null | base64 -w 0)"
}

nm() { nmcli --terse --escape no "$@"; }

survey_network_manager() {
  part nm-devices nm --fields DEVICE,TYPE,STATE,CON-UUID device
  part nm-scan nm --fields SSID-HEX device wifi list --rescan no
  nm --fields FILENAME connection | while read -r path; do part "profile $path" cat "$path"; done
  part regulatory iw reg get
  part regulatory-default cat /sys/module/cfg80211/parameters/ieee80211_regdom
}

survey_networkd() {
  for folder in /sys/class/net/*; do
    link=${folder##*/}
    read -r index <"$folder/ifindex" || continue
    path=$(sed -n 's/^NETWORK_FILE=//p' "/run/systemd/netif/links/$index") || continue
    [ -n "$path" ] || continue
    part "network $link" awk 1 "$path" "/etc/systemd/network/${path##*/}.d/"*.conf
    [ -e "$folder/phy80211" ] || continue
    part "radio $link" true
    # Another program may run the radio.
    if systemctl -q is-active iwd "netplan-wpa-$link" || ! command -v wpa_cli >/dev/null; then continue; fi
    part "wpa $link" cat "/etc/wpa_supplicant/wpa_supplicant-$link.conf"
    part "wpa-status $link" wpa_cli -i "$link" status
    part "wpa-scan $link" wpa_cli -i "$link" scan_results
  done 2>/dev/null
}

survey() {
  part addresses ip -json address
  part routes ip -json -4 route show default
  part resolv cat /run/systemd/resolve/resolv.conf /etc/resolv.conf
  if systemctl -q is-active NetworkManager; then survey_network_manager; fi
  if systemctl -q is-active systemd-networkd; then survey_networkd; fi
}

# answers INTERFACE HOST: a device that ignores pings still answers ARP.
answers() {
  ip neigh flush to "$2" dev "$1" || return 0
  ping -c 1 -W 2 -I "$1" "$2" >/dev/null 2>&1 || true
  ip neigh show to "$2" dev "$1" nud reachable
}

# holder INTERFACE HOST: also finds a floating address of this node.
holder() {
  ip -oneline -4 address show to "$2"
  answers "$1" "$2"
}

"$@"
