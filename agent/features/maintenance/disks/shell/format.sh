# shellcheck shell=sh
# wipefs and mkfs open the disk exclusively, so the kernel refuses one of which any part is in use.
disk=$1 id=$2 label=$3
require mkfs.ext4 e2fsprogs
# The kernel does not give the name of an open disk to another one.
exec 3<"$disk"
[ "$(describe "$disk" | sha256sum | cut -c 1-8)" = "$id" ] || fail "$disk is not what was confirmed"
for device in $(lsblk -nrpo NAME "$disk"); do
  ! is_spare "$device" || umount "$device"
done
wipefs --all --quiet "$disk"
mkfs.ext4 -q -F -m 0 -L "$label" "$disk"
