# shellcheck shell=sh
# Precedes the scripts that work on one copy.

require_mounted() {
  mountpoint -q "$1" || fail 'the file system of volumes is not mounted'
}

# A received stream chooses its own names, and may have left a link to another subvolume.
drop() {
  for each; do
    if [ -L "$each" ]; then
      rm "$each"
    elif [ -e "$each" ]; then
      btrfs subvolume delete "$each" >/dev/null 2>&1 || drop_with_nested "$each"
    fi
  done
}

# rm cannot empty a read-only subvolume.
drop_with_nested() {
  find "$1" -depth -type d -inum 256 -exec btrfs subvolume delete {} \; >/dev/null 2>&1 || true
  rm -rf "$1"
}

is_among() {
  wanted=$1
  shift
  for candidate; do
    [ "$candidate" != "$wanted" ] || return 0
  done
  return 1
}

# Deletes everything in snapshots/ but the snapshots that are named.
keep_only() {
  for path in snapshots/* snapshots/.[!.]* snapshots/..?*; do
    if [ -L "$path" ] || ! is_among "${path#snapshots/}" "$@"; then
      drop "$path"
    fi
  done
}
