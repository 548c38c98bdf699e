# shellcheck shell=sh
# Follows mount.sh, which has mounted another pool at $1 in a private namespace. Makes that pool equal to the one in use.
# A received snapshot keeps its identity, so transfers to and from other nodes stay incremental.
# In both pools, .move/COPY holds the bases: read-only snapshots that thinning does not touch.
new=$1 old=$5 is_final=$6

is_subvolume() { is_folder "$1" && [ "$(stat -c %i "$1")" = 256 ]; }

# `btrfs receive` marks a subvolume read-only before its data is durable, so a receipt is written after a sync.
has_arrived() { [ -e "$receipts/${1##*/}" ] && [ -d "$new/$1" ]; }

# transfer SUBVOLUME PARENT
transfer() {
  rm -f "$receipts/${1##*/}"
  drop "$new/$1"
  btrfs send -q ${2:+-p "$2"} "$1" | btrfs receive -q "$new/${1%/*}" || return
  [ "$(btrfs property get -ts "$new/$1" ro)" = ro=true ] || return
  btrfs filesystem sync "$new" || return
  : >"$receipts/${1##*/}"
}

# Transfers the present contents of a subvolume, which become the next base.
advance() {
  next=.move/$copy/base-$(cat /proc/sys/kernel/random/uuid)
  # A read-only snapshot of a received subvolume would have that one's identity.
  btrfs subvolume snapshot "$1" "$next"
  btrfs property set -ts "$next" ro true
  transfer "$next" "$base" || fail "$1 could not be copied"
  [ -z "$base" ] || drop "$base" "$new/$base"
  base=$next
}

find_base() {
  base=
  for found in ".move/$copy"/base-*; do
    if [ -z "$base" ] && has_arrived "$found"; then base=$found; else drop "$found"; fi
  done
  for found in "$new/.move/$copy"/base-*; do
    [ "$found" = "$new/$base" ] || drop "$found"
  done
}

copy_snapshots() {
  ids=$(ls -rv "$copy/snapshots")
  parent=$base
  for id in $ids; do
    snapshot=$copy/snapshots/$id
    if [ -L "$copy/partial/$id" ] || ! is_folder "$snapshot"; then continue; fi
    [ -n "$base" ] || advance "$snapshot"
    [ -d "$parent" ] || parent=$base
    if has_arrived "$snapshot" || transfer "$snapshot" "$parent"; then
      parent=$snapshot
    elif [ "$is_final" = true ]; then
      # In an earlier pass, thinning may have deleted it or its parent.
      fail "$snapshot could not be copied"
    fi
  done
  for found in "$new/$copy"/snapshots/*; do
    if [ ! -e "${found#"$new"/}" ] || ! has_arrived "${found#"$new"/}"; then drop "$found"; fi
  done
}

copy_service() {
  receipts=$new/.move/$copy/receipts
  mkdir -p ".move/$copy" "$receipts" "$new/$copy/snapshots" "$new/$copy/partial"
  find_base
  for entry in "$new/$copy"/*; do
    is_among "${entry##*/}" snapshots partial || drop "$entry"
  done
  for entry in "$copy"/*; do
    if is_among "${entry##*/}" snapshots partial check; then continue; fi
    if is_subvolume "$entry"; then
      [ -z "$(btrfs subvolume list -o "$entry")" ] || fail "$entry contains a subvolume, which a snapshot leaves out"
      advance "$entry"
      # An older snapshot must not look newer than the subvolume, or a change would count as copied.
      copy_snapshots
      [ "$is_final" = false ] || btrfs subvolume snapshot "$new/$base" "$new/$entry"
    elif [ "$is_final" = true ]; then
      cp -a "$entry" "$new/$entry"
    fi
  done
  copy_snapshots
}

exec >/dev/null
require_mounted "$old"
cd "$old" || exit
for found in "$new"/*; do
  [ -d "${found##*/}/snapshots" ] || drop "$found"/snapshots/* "$found"/* "$found"
done
for copy in *; do
  if [ -d "$copy/snapshots" ]; then
    copy_service
  elif [ "$is_final" = true ] && exists "$copy"; then
    cp -a "$copy" "$new/"
  fi
done
btrfs filesystem sync "$new"
# The first pass has nearly all data. Reading it back finds a disk that loses what it is given.
if [ "$is_final" = false ] && [ ! -e "$new/.move/.verified" ] && [ -e "$2/pool.img" ]; then
  btrfs scrub start -B "$new" || fail 'the new disk does not return what was written to it'
  mkdir -p "$new/.move"
  : >"$new/.move/.verified"
fi
umount "$new"
