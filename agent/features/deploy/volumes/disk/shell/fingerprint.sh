# shellcheck shell=sh
# Every write, rename or deletion gives some inode a new change time. On a btrfs disk, it enters nested subvolumes.
path=$1
is_folder "$path" || fail 'the volume is not there'
find "$path" -printf '%i %C@ %s\n' 2>&1 | sha256sum | cut -d ' ' -f 1
