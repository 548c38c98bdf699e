# shellcheck shell=sh
# Precedes the scripts that make or mount the image of a pool.

has_large_sectors() {
  found=$(btrfs inspect-internal dump-super "$1" | awk '$1 == "sectorsize" { print $2 }')
  [ "${found:-0}" -gt "${sector_bytes:?}" ]
}

# Its parent is closed to other users, because a volume may hold set-user-ID files of any owner.
make_mount_point() {
  mkdir -p "$1"
  chmod 700 "$1/.."
}
