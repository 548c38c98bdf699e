# shellcheck shell=sh
pool=$1 folder=$2 service=$3
for path in "$folder/local/$service".*/* "$pool/$service".*/live-*/* "$pool/$service".*/snapshots/*; do
  [ ! -e "$path" ] || printf '%s\n' "$path"
done
