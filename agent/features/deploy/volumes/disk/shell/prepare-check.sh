# shellcheck shell=sh
copy=$1 subvolume=$2
cd "$copy" || exit
drop check
btrfs subvolume snapshot -r "$subvolume" check >/dev/null
