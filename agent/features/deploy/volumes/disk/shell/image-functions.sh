# shellcheck shell=sh
# Precedes the scripts that make or mount the image of a pool.

# btrfs-progs before 6.7 default to the page size, 16 KiB on a Pi 5. Such a pool refuses clones of smaller extents.
sector_bytes=4096
# Each fsync writes several tree nodes. This is half the default, and still holds every extended attribute that ext4 can.
node_bytes=8192

format_image() {
  page_bytes=$(getconf PAGESIZE)
  mkfs.btrfs -q -m single -s "$sector_bytes" -n $((page_bytes > node_bytes ? page_bytes : node_bytes)) "$1" >/dev/null
}

has_large_sectors() {
  found=$(btrfs inspect-internal dump-super "$1" | awk '$1 == "sectorsize" { print $2 }')
  [ "${found:-0}" -gt "$sector_bytes" ]
}

# Its parent is closed to other users, because a volume may hold set-user-ID files of any owner.
make_mount_point() {
  mkdir -p "$1"
  chmod 700 "$1/.."
}
