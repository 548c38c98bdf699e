# shellcheck shell=sh
# The remaining arguments are subvolumes of the copy.
copy=$1
shift
cd "$copy" || exit
drop "$@"
btrfs filesystem sync .
