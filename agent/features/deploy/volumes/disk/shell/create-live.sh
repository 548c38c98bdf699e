# shellcheck shell=sh
copy=$1 live=$2
btrfs subvolume create "$copy/$live" >/dev/null
btrfs filesystem sync "$copy"
