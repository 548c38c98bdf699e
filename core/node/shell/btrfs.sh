# shellcheck shell=sh
# The one layout in which roboNet makes btrfs, for the image of a pool and for a data disk.

# btrfs-progs before 6.7 default to the page size, 16 KiB on a Pi 5. Such a pool refuses clones of smaller extents.
sector_bytes=4096

# Each fsync and each snapshot writes several tree nodes, so they are small and have one copy. With less than 8 KiB, an
# extended attribute from ext4 or from an earlier image might not fit.
make_btrfs() {
  page_bytes=$(getconf PAGESIZE)
  mkfs.btrfs -q -m single -s "$sector_bytes" -n $((page_bytes > 8192 ? page_bytes : 8192)) "$@" >/dev/null
}
