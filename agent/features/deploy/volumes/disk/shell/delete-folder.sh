# shellcheck shell=sh
path=$1
rm -rf --one-file-system "$path"
