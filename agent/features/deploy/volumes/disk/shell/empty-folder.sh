# shellcheck shell=sh
path=$1
rm -rf "$path"
mkdir -p "$path"
