# shellcheck shell=sh
# Mounts the pool, grows its image to `size` if that adds `growth`, and prints the file system's folder in sysfs.
# An existing image is never formatted, and a mount that outlived its image is never used.
pool=$1 folder=$2 size=$3 growth=$4
image=$folder/pool.img

create_image() {
  rm -f "$image.new"
  truncate -s 1M "$image.new"
  if [ "$(stat -c %b "$image.new")" -ge 1024 ]; then
    rm "$image.new"
    fail "the disk of $folder has no sparse files; format it as ext4"
  fi
  truncate -s "$size" "$image.new"
  make_btrfs "$image.new"
  sync "$image.new"
  mv "$image.new" "$image"
  sync "$folder"
}

if ! mountpoint -q "$pool"; then
  make_mount_point "$pool"
  if [ ! -e "$image" ] && [ "$(stat -f -c %T "$folder")" = btrfs ]; then
    [ -e "$folder/pool" ] || btrfs subvolume create "$folder/pool" >/dev/null
    mount -o bind,noatime,nodev,suid "$folder/pool" "$pool"
  else
    [ -e "$image" ] || create_image
    mount -t btrfs -o loop,noatime,nodev,discard=async "$image" "$pool"
    # Otherwise each block is cached twice. Some disks refuse it.
    losetup --direct-io=on "$(findmnt -nvo SOURCE "$pool")" 2>/dev/null || true
    # A power cut may have interrupted its growth.
    btrfs filesystem resize max "$pool" >/dev/null || true
  fi
fi

device=$(findmnt -nvo SOURCE "$pool")
case $(losetup -nO BACK-FILE "$device" 2>/dev/null) in
  *' (deleted)')
    fail "$pool is mounted from a deleted file, so a restart would lose its data; copy what you need from it, and reboot"
    ;;
esac

if [ -e "$image" ] && [ "$size" -ge $(($(stat -c %s "$image") + growth)) ]; then
  truncate -s "$size" "$image"
  sync "$image"
  losetup -c "$device"
  btrfs filesystem resize max "$pool" >/dev/null
fi

for path in /sys/fs/btrfs/*/devices/"$(basename "$(realpath -m "$device")")"; do
  [ ! -L "$path" ] || printf %s "${path%/devices/*}"
done
