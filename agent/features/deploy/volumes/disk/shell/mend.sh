# shellcheck shell=sh
# Replaces a file that has unreadable blocks, and prints something if it can now be read. Nothing may write to the folder.
# With `unpacked`, it takes the file in that folder, if that is the same version. Otherwise those blocks become zeros.
folder=$1 entry=$2 staging=$3 unpacked=$4
PART_BYTES=$((16 * 1024 * 1024))
BLOCK_BYTES=4096

# Through the page cache, a bad block would take its neighbours with it.
save_readable() {
  size=$(stat -c %s "$name")
  : >"$saved"
  for start in $(seq 0 $PART_BYTES "$size"); do
    set -- if="$name" of="$saved" skip="$start" seek="$start" count=$PART_BYTES oflag=seek_bytes status=none
    dd "$@" bs=1M iflag=skip_bytes,count_bytes conv=notrunc,sparse 2>/dev/null ||
      dd "$@" bs=$BLOCK_BYTES iflag=skip_bytes,count_bytes,direct conv=notrunc,sparse,noerror,sync
  done
  truncate -s "$size" "$saved"
}

# The two may differ only where the saved file has zeros.
is_same_version() {
  [ -f "$other" ] && [ "$(stat -c '%s %.9Y' "$other")" = "$(stat -c '%s %.9Y' "$name")" ] || return
  cat "$other" >/dev/null && cmp -l "$saved" "$other" | awk '$2 != 0 { exit 1 }'
}

path=$(realpath -e "$folder")/$entry
name=./${path##*/}
cd -P "${path%/*}" || exit
if [ "$PWD" != "${path%/*}" ] || [ ! -f "$name" ] || [ -L "$name" ]; then
  fail "$entry is not a plain file"
fi
mkdir -p "$staging"
trap 'rm -rf --one-file-system "$staging"' EXIT
saved=$staging/saved other=$staging/other
rm -f "$saved" "$other"
if ! cat "$name" >/dev/null 2>&1; then
  save_readable
  if [ -n "$unpacked" ]; then
    find "$unpacked" -type f -exec mv -T {} "$other" \; -quit
    is_same_version || exit 0
    mv -T "$other" "$saved"
  fi
  cp --attributes-only --preserve=all "$name" "$saved"
  sync "$saved"
  mv -T "$saved" "$name"
  sync -f .
fi
echo readable
