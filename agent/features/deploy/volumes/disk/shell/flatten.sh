# shellcheck shell=sh
# Makes `target` a copy of `live` in which the remaining arguments, its nested subvolumes, are folders. It shares all data.
# If `target` is `live`, load.sh completes an interrupted exchange.
copy=$1 live=$2 target=$3
shift 3
cd -P "$copy" || exit
copy=$PWD
drop clone nested
btrfs subvolume snapshot "$live" clone >/dev/null
for path; do
  # A running app can put a link in its place.
  cd -P "$copy/$live/$path" || exit
  [ "$PWD" = "$copy/$live/$path" ] || fail "$path has changed meanwhile"
  btrfs subvolume snapshot -r . "$copy/nested" >/dev/null
  cd -P "$copy/clone/$path" || exit
  [ "$PWD" = "$copy/clone/$path" ] || fail "$path has changed meanwhile"
  cd "$copy" || exit
  rmdir "clone/$path"
  cp -a --reflink=auto nested "clone/$path"
  drop nested
done
btrfs filesystem sync .
[ ! -d "$target" ] || mv -T "$target" "former-$target"
mv -T clone "$target"
btrfs filesystem sync .
drop "former-$target"
