# shellcheck shell=sh
# Takes snapshots of several copies at once, so that they share btrfs transactions. Each has the six arguments of `take`.
# Prints for each the copy, then `taken`, `unchanged`, `lost` or an error, then a zero byte.

# After the fields, btrfs lists the pool's subvolumes, and reports an error if one is deleted meanwhile.
field() {
  shown=$(btrfs subvolume show "$1" 2>&1) || true
  printf '%s\n' "$shown" | sed -n "s/^[[:space:]]*$2:[[:space:]]*//p" | grep . || printf '%s\n' "$shown" >&2
}

take() {
  copy=$1 live=$2 volumes=$3 unless_same_as=$4 id=$5 surplus=$6
  cd "$copy" || exit
  for volume in $volumes; do
    if [ ! -d "$live/$volume" ]; then
      echo lost
      return
    fi
  done
  if [ -n "$unless_same_as" ]; then
    # A subvolume's generation shows a change only after a sync.
    btrfs filesystem sync . >/dev/null || exit
    present=$(field "$live" Generation)
    earlier=$(field "snapshots/$unless_same_as" 'Gen at creation')
    if [ "${present:?}" -le "${earlier:?}" ]; then
      echo unchanged
      return
    fi
  fi
  btrfs subvolume snapshot -r "$live" "snapshots/$id" >/dev/null || exit
  for old in $surplus; do
    drop "snapshots/$old" || exit
  done
  echo taken
}

report() {
  outcome=$(take "$@" 2>&1) || outcome="no snapshot was taken: $outcome"
  printf '%s %s\0' "$1" "$outcome"
}

while [ $# -gt 6 ]; do
  report "$@" &
  shift 6
done
report "$@"
wait
