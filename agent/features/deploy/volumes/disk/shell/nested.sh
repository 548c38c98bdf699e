# shellcheck shell=sh
# Prints the subvolumes inside one, parents first, each followed by a zero byte. It walks the files only if there is one.
cd "$1" || exit
children=$(btrfs subvolume list -o .)
[ -z "$children" ] || find . -ignore_readdir_race -mindepth 1 -type d -inum 256 -printf '%P\0'
