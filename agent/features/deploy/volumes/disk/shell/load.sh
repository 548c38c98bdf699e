# shellcheck shell=sh
# Undoes an interrupted transfer, then lists the snapshots and the other subvolumes.
copy=$1
require_mounted "${copy%/*}"
[ -d "$copy/partial" ] || mkdir -p "$copy/snapshots" "$copy/partial"
cd "$copy" || exit

for marker in partial/*; do
  [ -L "$marker" ] || continue
  earlier=
  for link in "$marker" partial/.more-*; do
    [ -L "$link" ] || continue
    earlier="$earlier $(readlink "$link")"
  done
  # shellcheck disable=SC2086 # a list of words
  keep_only $earlier
  rm "$marker"
done

for replaced in replaced-*; do
  snapshot=snapshots/${replaced#replaced-}
  if [ -d "$replaced" ] && [ ! -d "$snapshot" ]; then
    btrfs subvolume snapshot -r "$replaced" "$snapshot" >/dev/null
  fi
  drop "$replaced"
done

for former in former-*; do
  if [ -d "$former" ] && [ ! -d "${former#former-}" ]; then
    mv -T "$former" "${former#former-}"
  fi
  drop "$former"
done

ls snapshots
ls
