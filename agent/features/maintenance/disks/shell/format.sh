# shellcheck shell=sh
# wipefs and mkfs open the disk exclusively, so the kernel refuses one of which any part is in use.
disk=$1
require mkfs.ext4 e2fsprogs
wipefs --all --quiet "$disk"
mkfs.ext4 -q -F -m 0 -L robonet "$disk"
