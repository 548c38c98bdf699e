# shellcheck shell=sh
# Prints the local volumes, and those in each holder's subvolume, or else in the newest complete snapshot.
pool=$1 folder=$2

list_volumes() {
  for path in "$1"/*; do
    ! is_folder "$path" || printf '%s\n' "$path"
  done
}

subvolumes_by_age() {
  ids=$(ls -v "$1/snapshots") || true
  for id in $ids; do
    [ -L "$1/partial/$id" ] || echo "$1/snapshots/$id"
  done
  ls -dv "$1"/live-*
}

for copy in "$pool"/*.*; do
  newest=$(subvolumes_by_age "$copy" 2>/dev/null | tail -n 1)
  [ -z "$newest" ] || list_volumes "$newest"
done
for volumes in "$folder"/local/*.*; do
  list_volumes "$volumes"
done
