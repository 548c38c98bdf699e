# shellcheck shell=sh
# Mounts a device in place of one that is gone, and lets later agents write to it. Without a device, it only unmounts.
path=$1 device=$2 drop_in=$3 text=$4
mounted=$(findmnt -nvo SOURCE --mountpoint "$path") || true
if [ "$mounted" = "$device" ] && ls "$path" >/dev/null 2>&1; then exit 0; fi
[ -z "$mounted" ] || umount --lazy "$path"
[ -n "$device" ] || exit 0

if [ ! -s "$drop_in" ]; then
  mkdir -p "${drop_in%/*}"
  printf %s "$text" >"$drop_in"
  sync "$drop_in" "${drop_in%/*}"
  systemctl daemon-reload
fi
# 1 and 2 mean that it has repaired errors, and 8 that the file system is still open.
fsck -M -T -a "$device" >&2 || [ $(($? & 4)) = 0 ] || fail "the file system on $device is damaged; repair it with fsck"
mkdir -p "$path"
mount -o noatime,nodev,nosuid "$device" "$path"
[ -d "$path/robonet" ] || mkdir -m 700 "$path/robonet"
