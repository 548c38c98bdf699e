# shellcheck shell=sh
# Usage: TOPIC. Nothing here may print a command line, an environment, a file of settings or an app's output.
show() {
  printf '$ %s\n' "$*"
  timeout 10 "$@" 2>&1 || echo "(exit code $?)"
}

journal() { show journalctl --quiet --no-pager --no-hostname --output=short-iso "$@"; }

case $1 in
  system)
    show grep PRETTY_NAME /etc/os-release
    show uname -srvm
    show cat /proc/uptime /proc/loadavg
    show grep -E '^(Mem|Swap)' /proc/meminfo
    show df -h --local --exclude-type=tmpfs --exclude-type=overlay
    show lsblk -e 7 -o NAME,SIZE,TYPE,FSTYPE,RO,MODEL
    show systemctl show --state=failed --property=Id,Result '*'
    show timedatectl show
    ;;
  network)
    show ip -brief address
    show ip route
    show grep ^nameserver /etc/resolv.conf
    journal --lines=80 --priority=info -u systemd-networkd -u NetworkManager -u 'wpa_supplicant*' -u systemd-timesyncd
    ;;
  kernel)
    journal --list-boots
    journal --lines=200 --priority=warning _TRANSPORT=kernel
    ;;
  packages)
    show dpkg --audit
    show tail -n 60 /var/log/dpkg.log
    ;;
  service)
    journal --lines=100 --priority=notice -u robonet.service -u robonet-seed.service
    ;;
esac
