/** Shell scripts that format the image of the pool, and convert one that has another sector size. */

/** btrfs-progs before 6.7 default to the page size, 16 KiB on a Pi 5. Such a pool refuses clones of smaller extents. */
export const SECTOR_BYTES = 4_096;
/** Each fsync writes several tree nodes. This is half the default, and still holds every extended attribute that ext4 can. */
const NODE_BYTES = 8_192;

/** Formats `$image.new`. */
export const FORMAT = `page=$(getconf PAGESIZE)
mkfs.btrfs -q -m single -s ${String(SECTOR_BYTES)} -n $((page > ${String(NODE_BYTES)} ? page : ${String(NODE_BYTES)})) "$image.new" >/dev/null`;

/**
 * Copies every subvolume into a new image, which replaces the old one only when it is complete. A received snapshot keeps
 * its identity, so transfers to and from other nodes stay incremental. Arguments: the image, and the pool's mount point.
 */
export const CONVERT = `image=$1; old=$2.old; new=$2.new
if mountpoint -q "$2"; then exit 0; fi
sectors=$(btrfs inspect-internal dump-super "$image" | awk '$1 == "sectorsize" { print $2 }')
[ "\${sectors:-0}" -gt ${String(SECTOR_BYTES)} ] || exit 0
clean() { cd /; for each in "$old" "$new"; do ! mountpoint -q "$each" || umount "$each"; done; rm -f "$image.new"; }
clean; trap clean EXIT
[ $(($(stat -f -c '%a * %S' "$image"))) -gt $(($(stat -c '%b * %B' "$image") * 11 / 10 + 268435456)) ] ||
  { echo 'the disk has no room for a second copy' >&2; exit 1; }
truncate -r "$image" "$image.new"
${FORMAT}
mkdir -p "$old" "$new"; chmod 700 "$old/.."
mount -t btrfs -o loop,noatime,nodev "$image" "$old"; mount -t btrfs -o loop,noatime,nodev "$image.new" "$new"
copy() {
  btrfs send -q \${parent:+-p "$parent"} "$1" | btrfs receive -q "$new/\${1%/*}"
  [ "$(btrfs property get -ts "$new/$1" ro)" = ro=true ]
}
cd "$old"
for set in *; do
  [ -d "$set/snapshots" ] || continue
  mkdir -p "$new/$set/snapshots" "$new/$set/partial"; parent=
  for id in $(ls -v "$set/snapshots"); do
    [ ! -L "$set/partial/$id" ] || continue
    copy "$set/snapshots/$id"; parent=$set/snapshots/$id
  done
  for live in "$set"/live-*; do
    [ -d "$live" ] || continue
    [ -z "$(find "$live" -mindepth 1 -type d -inum 256 -print -quit)" ] || { echo "$live contains a subvolume" >&2; exit 1; }
    [ ! -e "$set/check" ] || btrfs subvolume delete "$set/check"
    btrfs subvolume snapshot -r "$live" "$set/check"; copy "$set/check"
    btrfs subvolume snapshot "$new/$set/check" "$new/$live"; btrfs subvolume delete "$set/check" "$new/$set/check"
  done
done
cd /; btrfs filesystem sync "$new"; umount "$old" "$new"
sync "$image.new"; mv "$image.new" "$image"; sync "\${image%/*}"`;
