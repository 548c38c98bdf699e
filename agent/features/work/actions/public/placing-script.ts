/**
 * Shell functions that install files safely. `install_file DIGEST MODE HOW COMMAND...` writes the output of the command
 * to `$place`. A replaced file keeps its owner and mode, unless `$forced_owner` or `$forced_rights` is set.
 */
export const PLACING_FUNCTIONS = `
no() { printf '%s\\n' "$*"; exit 3; }
enter() {
  path=$1; dir=\${path%/*}; dir=\${dir:-/}; place=./\${path##*/}
  test -d "$dir" || no "there is no folder $dir"
  cd -P -- "$dir" || exit 4
  test "$(pwd -P)" = "$dir" || no "$dir contains a symbolic link; the real path is $(pwd -P)"
  test ! -L "$place" || no "$path is a link; the real path is $(readlink -f -- "$place")"
}
expect_file() { test ! -e "$place" || test -f "$place" || no "$path is no file"; }
expect_folder() { test ! -e "$place" || test -d "$place" || no "$path is not a folder"; }
install_file() {
  digest=$1; rights=$2; how=$3; owner=; shift 3
  if test -e "$place"; then owner=$(stat -c %u:%g -- "$place") && rights=$(stat -c %a -- "$place") || exit 4; fi
  owner=\${forced_owner:-$owner}; rights=\${forced_rights:-$rights}
  new=$(mktemp -u ./.robonet-XXXXXXXX) && umask 077 && set -C && exec 9>"$new" || exit 4
  trap 'rm -f -- "$new"' EXIT
  file=/proc/$$/fd/9
  "$@" >&9 || no "cannot write $path; the disk may be full"
  test "$(sha256sum <"$file")" = "$digest  -" || no "the checksum does not match"
  test -z "$owner" || chown -- "$owner" "$file" || exit 4
  chmod -- "$rights" "$file" && sync -- "$file" || exit 4
  test "$how" = new || { mv -fT -- "$new" "$place"; return; }
  mv -nT -- "$new" "$place"; test ! -e "$new" || no "$path was created in the meantime"
}`;
