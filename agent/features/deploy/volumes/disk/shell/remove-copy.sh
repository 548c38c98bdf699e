# shellcheck shell=sh
copy=$1
require_mounted "${copy%/*}"
[ -d "$copy" ] || exit 0
cd "$copy" || exit
drop snapshots/* live-* import-* replaced-* former-* whole-* check clone nested
rm -rf "$copy"
