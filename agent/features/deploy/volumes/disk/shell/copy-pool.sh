# shellcheck shell=sh
# Follows mount.sh, which has mounted another pool at $1 in a private namespace. Makes that pool equal to the one in use.
# A received snapshot keeps its identity, so transfers to and from other nodes stay incremental.
# In both pools, .move/COPY holds the bases: read-only snapshots that thinning does not touch.
# It prints the line `KIND COPY NAME` for each subvolume with unreadable blocks; see `PoolDamage`.
new=$1 old=$5 is_final=$6 sole_copies=$7
UNREADABLE=5

is_subvolume() { is_folder "$1" && [ "$(stat -c %i "$1")" = 256 ]; }

report() { printf '\n%s %s %s\n' "$1" "$copy" "$2" >&3; }

# `btrfs receive` marks a subvolume read-only before its data is durable, so a receipt is written after a sync.
has_arrived() { [ -e "$receipts/${1##*/}" ] && [ -d "$new/$1" ]; }

is_left_out() { [ -e "$receipts/${1##*/}.left-out" ]; }

# transfer SUBVOLUME PARENT [ARRIVAL]: returns UNREADABLE if the old disk is the cause of a failure.
transfer() {
  arrival=${3:-$1} errors=$receipts/.errors
  rm -f "$receipts/${1##*/}"
  drop "$new/$arrival"
  if ! btrfs send -q ${2:+-p "$2"} "$1" 2>"$errors" | btrfs receive -q "$new/${arrival%/*}" || grep -q ERROR "$errors"; then
    cat "$errors" >&2
    ! grep -q 'failed with -5:' "$errors" || return $UNREADABLE
    return 1
  fi
  [ "$(btrfs property get -ts "$new/$arrival" ro)" = ro=true ] || return 1
  btrfs filesystem sync "$new" || return 1
  : >"$receipts/${1##*/}"
}

# Transfers the present contents of a subvolume, which become the next base.
advance() {
  next=.move/$copy/base-$(cat /proc/sys/kernel/random/uuid)
  # A read-only snapshot of a received subvolume would have that one's identity.
  btrfs subvolume snapshot "$1" "$next" && btrfs property set -ts "$next" ro true || return 1
  transfer "$next" "$base" || return
  [ -z "$base" ] || drop "$base" "$new/$base"
  base=$next
}

# Transfers a snapshot in which each unreadable file is empty, and named NAME.unreadable. Later snapshots usually have
# the same bad blocks, so it reads all files only if those that it knows do not suffice.
salvage() {
  work=.move/$copy/salvaged-${1##*/}/${1##*/} known=$old/.move/$copy/unreadable
  mkdir -p "${work%/*}" && touch "$known" && drop "$work" && btrfs subvolume snapshot "$1" "$work" || return 1
  for search in print_known_unreadable print_all_unreadable; do
    btrfs property set -ts "$work" ro false && (cd "$work" && $search >"$known.new" && empty_files) || return 1
    btrfs property set -ts "$work" ro true || return 1
    transfer "$work" "$parent" "$1" && return
    [ $? = $UNREADABLE ] || return 1
  done
  return $UNREADABLE
}

print_known_unreadable() {
  while IFS= read -r file; do print_if_unreadable "$file"; done <"$known"
}

empty_files() {
  # shellcheck disable=SC2016 # for the inner shell
  xargs -0r -n 1 sh -c 'truncate -s 0 "$1" && { mv -T "$1" "$1.unreadable" || rm "$1"; }' sh <"$known.new" || return
  tr '\0' '\n' <"$known.new" | sort -u -o "$known" - "$known"
}

# A salvaged snapshot has a new identity, so it must be one that no other node has under its name.
may_salvage() {
  # shellcheck disable=SC2086 # a list of words
  [ "${1%-unreplicated}" != "$1" ] || is_among "$copy" $sole_copies
}

# Returns false if it has failed for another reason than bad blocks.
copy_snapshot() {
  if has_arrived "$1"; then
    [ -e "$receipts/${1##*/}.salvaged" ] || parent=$1
    return
  fi
  if { [ -n "$base" ] || advance "$1"; } && transfer "$1" "${parent:-$base}"; then
    parent=$1
    return
  elif [ $? != $UNREADABLE ]; then
    return 1
  fi
  if may_salvage "$1"; then
    : >"$receipts/${1##*/}.salvaged"
    salvage "$1" && parent=$work && return
    [ $? = $UNREADABLE ] || return 1
  fi
  : >"$receipts/${1##*/}.left-out"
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
    [ -d "$parent" ] || parent=$base
    # In an earlier pass, thinning may have deleted it or its parent.
    is_left_out "$snapshot" || copy_snapshot "$snapshot" || [ "$is_final" = false ] || fail "$snapshot could not be copied"
  done
  drop ".move/$copy"/salvaged-*
  for found in "$new/$copy"/snapshots/*; do
    if [ ! -e "${found#"$new"/}" ] || ! has_arrived "${found#"$new"/}"; then drop "$found"; fi
  done
}

report_snapshots() {
  for snapshot in "$copy"/snapshots/*; do
    if is_left_out "$snapshot"; then
      report left-out "${snapshot##*/}"
    elif [ -e "$receipts/${snapshot##*/}.salvaged" ]; then
      report salvaged "${snapshot##*/}"
    fi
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
    case ${entry##*/} in snapshots | partial | check | clone | nested | whole-*) continue ;; esac
    if is_subvolume "$entry"; then
      if [ "$is_final" = true ] && [ -n "$(btrfs subvolume list -o "$entry")" ]; then
        fail "$entry contains a subvolume, which a snapshot leaves out"
      fi
      advance "$entry" || {
        if [ $? != $UNREADABLE ] || [ "$is_final" = true ]; then fail "$entry could not be copied"; fi
        report unreadable "${entry##*/}"
        is_complete=false
        return
      }
      # An older snapshot must not look newer than the subvolume, or a change would count as copied.
      copy_snapshots
      [ "$is_final" = false ] || btrfs subvolume snapshot "$new/$base" "$new/$entry"
    elif [ "$is_final" = true ]; then
      cp -a "$entry" "$new/$entry"
    fi
  done
  copy_snapshots
  report_snapshots
}

# A scrub reads the whole file system, and the owner's own may hold terabytes of other files.
is_own_file_system() { [ -e "$1/pool.img" ] || [ "$(btrfs filesystem label "$new")" = robonet ]; }

exec 3>&1 >/dev/null
is_complete=true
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
if [ "$is_final" = false ] && [ $is_complete = true ] && [ ! -e "$new/.move/.verified" ] && is_own_file_system "$2"; then
  btrfs scrub start -B "$new" || fail 'the new disk does not return what was written to it'
  mkdir -p "$new/.move"
  : >"$new/.move/.verified"
fi
umount "$new"
