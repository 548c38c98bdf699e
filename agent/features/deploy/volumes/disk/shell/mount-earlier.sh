# shellcheck shell=sh
# Mounts the pool of an earlier installation in place of any other. Without a folder, it only unmounts.
pool=$1 folder=$2
! mountpoint -q "$pool" || umount "$pool"
[ -n "$folder" ] || exit 0
make_mount_point "$pool"
if [ -f "$folder/pool.img" ]; then
  # Writable, because btrfs must replay its log after a power cut.
  mount -t btrfs -o loop,noatime,nodev,nosuid "$folder/pool.img" "$pool"
elif [ -d "$folder/pool" ]; then
  mount -o bind,noatime,nodev,nosuid "$folder/pool" "$pool"
fi
