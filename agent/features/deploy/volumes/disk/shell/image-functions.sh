# shellcheck shell=sh
# Precedes the scripts that make or mount the image of a pool.

# btrfs-progs before 6.7 default to the page size, 16 KiB on a Pi 5. Such a pool refuses clones of smaller extents.
sector_bytes=4096

# Each fsync and each snapshot writes several tree nodes, so they are small. With less than 8 KiB, an
# extended attribute from ext4 or from an earlier image might not fit.
format_image() {
  page_bytes=$(getconf PAGESIZE)
  mkfs.btrfs -q -m single -s "$sector_bytes" -n $((page_bytes > 8192 ? page_bytes : 8192)) "$1" >/dev/null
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
