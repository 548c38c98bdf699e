# shellcheck shell=sh
copy=$1 id=$2 parent=$3
cd "$copy/snapshots" || exit
exec btrfs send -q ${parent:+-p "$parent"} "$id"
