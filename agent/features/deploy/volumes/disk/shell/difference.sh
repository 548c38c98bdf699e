# shellcheck shell=sh
# Prints the bytes of file data that the snapshot `id` has and `other` lacks. btrfs skips the trees that they share.
# A stream leaves out preallocated space, so a file that `other` lacks counts with its length.
copy=$1 id=$2 other=$3
cd "$copy/snapshots" || exit
is_folder "$id" || fail "there is no snapshot $id"
is_folder "$other" || fail "there is no snapshot $other"
timeout 20 btrfs send -q --no-data -p "$other" "$id" | btrfs receive --dump | awk '
  $1 == "mkfile" { is_new = 1; before = total }
  $1 == "update_extent" { total += substr($NF, length("len=") + 1) }
  $1 == "truncate" && is_new { total = before + substr($NF, length("size=") + 1) }
  $1 == "chown" || $1 == "clone" { is_new = 0 }
  END { printf "%.0f\n", total }'
