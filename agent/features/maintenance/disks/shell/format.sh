# shellcheck shell=sh
# wipefs and mkfs open the disk exclusively, so the kernel refuses one of which any part is in use.
disk=$1 id=$2 label=$3 type=$4

# After a USB disk has reconnected, containers may still hold its former mount. Only with this feature, which came in
# Linux 6.7, does btrfs mount the disk again meanwhile.
supports_btrfs() {
  command -v mkfs.btrfs >/dev/null || return 1
  [ -d /sys/fs/btrfs ] || modprobe -q btrfs || return 1
  [ -e /sys/fs/btrfs/features/temp_fsid ]
}

[ "$type" = btrfs ] && supports_btrfs || type=ext4
[ "$type" = btrfs ] || require mkfs.ext4 e2fsprogs
# The kernel does not give the name of an open disk to another one.
exec 3<"$disk"
[ "$(describe "$disk" | sha256sum | cut -c 1-8)" = "$id" ] || fail "$disk is not what was confirmed"
for device in $(lsblk -nrpo NAME "$disk"); do
  ! is_spare "$device" || umount "$device"
done
wipefs --all --quiet "$disk"
case $type in
  btrfs) make_btrfs -f -L "$label" "$disk" ;;
  ext4) mkfs.ext4 -q -F -m 0 -L "$label" "$disk" ;;
esac
