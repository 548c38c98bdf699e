# shellcheck shell=sh
# Precedes every script. They all run as root, with `sh -eu`.
STORAGE=/var/lib/containers/storage

fail() {
  echo "$1" >&2
  exit 1
}

# Only in a private namespace. Podman's path then leads to the system disk, without the containers' mounts.
uncover_storage() {
  for point in $(findmnt -rno TARGET | grep -E "^$STORAGE(/|\$)" | sort -r); do umount --lazy "$point" 2>/dev/null || true; done
  ! mountpoint -q "$STORAGE" || fail "$STORAGE cannot be unmounted"
}

# A pool on a btrfs disk has read-only subvolumes.
empty_folder() {
  if [ "$(stat -f -c %T "$1")" = btrfs ] && [ -d "$1/pool" ]; then
    find "$1/pool" -maxdepth 3 -depth -type d -inum 256 -exec btrfs subvolume delete {} + >/dev/null
  fi
  find "$1" -mindepth 1 -maxdepth 1 ! -name incomplete -exec rm -rf --one-file-system {} +
  rm -f "$1/incomplete"
  sync -f "$1"
}

# Whether only a desktop has mounted the device, and it holds no more than the few files that come on a new disk.
is_spare() {
  [ "$(findmnt -rn --source "$1" | wc -l)" = 1 ] || return 1
  point=$(findmnt -lno TARGET --source "$1")
  case $point in /media/*/*) ;; *) return 1 ;; esac
  findmnt --mtab -no OPTIONS --source "$1" | grep -q uhelper=udisks || return 1
  [ "$(find "$point" -xdev | head -n 50 | wc -l)" -lt 50 ] || return 1
  [ -z "$(find "$point" -xdev -name backup.json -o -name robonet -o -size +100M)" ]
}

# Prints a line for the disk, and one for each device on it. Values have lsblk's and udev's escapes.
# blkid reads the device itself, because udev's database may be outdated.
describe() {
  for device in $(lsblk -nrpo NAME "$1"); do
    probed=$(blkid -p -o udev "$device" | sed -En 's/^(ID_(FS_(TYPE|UUID|LABEL_ENC|AMBIVALENT)|PART_TABLE_\w+))=(.*)/\1="\4"/p' | tr '\n' ' ')
    ! is_spare "$device" || probed="$probed SPARE=\"1\""
    printf 'DISK="%s" %s %s\n' "$1" "$(lsblk -dbpPo NAME,SIZE,MODEL,SERIAL,TYPE,MOUNTPOINT "$device")" "$probed"
  done
}
