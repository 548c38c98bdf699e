# shellcheck shell=sh
# Takes snapshots of several copies at once, so that they share btrfs transactions. The first argument is the text of
# snapshot-together.pl. An order follows for each copy: COPY LIVE VOLUMES UNLESS_SAME_AS ID SURPLUS.
# Prints for each the copy, then `taken`, `unchanged`, `lost` or an error, then a zero byte.
together=$1
shift
exec 3>&1

report() { printf '%s %s\0' "$1" "$2" >&3; }

report_failure() { report "$1" "no snapshot was taken: $2"; }

# After the fields, btrfs lists the pool's subvolumes, and reports an error if one is deleted meanwhile.
field() {
  shown=$(btrfs subvolume show "$1" 2>&1) || true
  printf '%s\n' "$shown" | sed -n "s/^[[:space:]]*$2:[[:space:]]*//p" | grep . || printf '%s\n' "$shown" >&2
}

# Prints `lost`, `unchanged` or `due` for an order.
examine() {
  copy=$1 live=$2 volumes=$3 unless_same_as=$4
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
  echo due
}

# Prints `COPY LIVE ID` if the order needs a snapshot, and otherwise reports why not.
select_due() {
  outcome=$(examine "$@" 2>&1) || true
  case $outcome in
    due) echo "$1 $2 $5" ;;
    lost | unchanged) report "$1" "$outcome" ;;
    *) report_failure "$1" "$outcome" ;;
  esac
}

# take_one COPY LIVE ID: prints the copy if it has got its snapshot.
take_one() {
  if errors=$(btrfs subvolume snapshot -r "$1/$2" "$1/snapshots/$3" 2>&1); then
    echo "$1"
  else
    report_failure "$1" "$errors"
  fi
}

take_all() {
  if [ $# -gt 3 ] && command -v perl >/dev/null; then
    perl -e "$together" "$@"
  else
    in_parallel take_one 3 "$@"
  fi
}

drop_surplus() {
  for old in $6; do
    drop "$1/snapshots/$old" || exit
  done
}

# A deletion makes the snapshots that have not begun wait for a further commit, so it follows them all.
finish() {
  # shellcheck disable=SC2086 # a list of words
  is_among "$1" $taken || return 0
  if [ -z "$6" ] || errors=$(drop_surplus "$@" 2>&1); then report "$1" taken; else report_failure "$1" "$errors"; fi
}

# in_parallel FUNCTION COUNT WORD...: calls the function for each group of COUNT words.
in_parallel() {
  step=$1 count=$2
  shift 2
  while [ $# -gt "$count" ]; do
    "$step" "$@" &
    shift "$count"
  done
  [ $# = 0 ] || "$step" "$@"
  wait
}

due=$(in_parallel select_due 6 "$@")
# shellcheck disable=SC2086 # a list of words
taken=$(take_all $due)
in_parallel finish 6 "$@"
