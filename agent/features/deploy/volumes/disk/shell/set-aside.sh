# shellcheck shell=sh
path=$1 aside=$2 replacement=$3
if exists "$path"; then
  mv -T "$path" "$aside"
  echo moved
fi
if [ -n "$replacement" ]; then
  mv -T "$replacement" "$path"
  sync -f "$path"
fi
