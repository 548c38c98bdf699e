# shellcheck shell=sh
# Every write, rename or deletion gives some inode a new change time.
path=$1
is_folder "$path" || fail 'the volume is not there'
find "$path" -xdev -printf '%i %C@ %s\n' 2>&1 | sha256sum | cut -d ' ' -f 1
