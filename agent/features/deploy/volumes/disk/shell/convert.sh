# shellcheck shell=sh
# Copies every subvolume of an image with large sectors into a new image, which replaces it only when it is complete.
# A received snapshot keeps its identity, so transfers to and from other nodes stay incremental.
image=$1 pool=$2
old=$pool.old
new=$pool.new
if mountpoint -q "$pool" || ! has_large_sectors "$image"; then
  exit 0
fi

clean_up() {
  cd /
  for each in "$old" "$new"; do
    ! mountpoint -q "$each" || umount "$each"
  done
  rm -f "$image.new"
}

transfer() {
  btrfs send -q ${parent:+-p "$parent"} "$1" | btrfs receive -q "$new/${1%/*}"
  [ "$(btrfs property get -ts "$new/$1" ro)" = ro=true ]
}

clean_up
trap clean_up EXIT
free_bytes=$(($(stat -f -c '%a * %S' "$image")))
used_bytes=$(($(stat -c '%b * %B' "$image")))
[ "$free_bytes" -gt $((used_bytes * 11 / 10 + 256 * 1024 * 1024)) ] || fail 'the disk has no room for a second copy'
truncate -r "$image" "$image.new"
make_btrfs "$image.new"
make_mount_point "$old"
make_mount_point "$new"
mount -t btrfs -o loop,noatime,nodev "$image" "$old"
mount -t btrfs -o loop,noatime,nodev "$image.new" "$new"

cd "$old" || exit
for copy in *; do
  [ -d "$copy/snapshots" ] || continue
  mkdir -p "$new/$copy/snapshots" "$new/$copy/partial"
  parent=
  ids=$(ls -v "$copy/snapshots")
  for id in $ids; do
    [ ! -L "$copy/partial/$id" ] || continue
    transfer "$copy/snapshots/$id"
    parent=$copy/snapshots/$id
  done
  for live in "$copy"/live-* "$copy"/import-*; do
    [ -d "$live" ] || continue
    [ -z "$(find "$live" -mindepth 1 -type d -inum 256 -print -quit)" ] || fail "$live contains a subvolume"
    [ ! -e "$copy/check" ] || btrfs subvolume delete "$copy/check"
    btrfs subvolume snapshot -r "$live" "$copy/check"
    transfer "$copy/check"
    btrfs subvolume snapshot "$new/$copy/check" "$new/$live"
    btrfs subvolume delete "$copy/check" "$new/$copy/check"
  done
done

cd /
btrfs filesystem sync "$new"
umount "$old" "$new"
sync "$image.new"
mv "$image.new" "$image"
sync "${image%/*}"
