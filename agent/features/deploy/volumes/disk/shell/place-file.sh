# shellcheck shell=sh disable=SC2154 # enter_parent sets name
# Moves a staged file into a volume. `expected` is `absent`, `any`, or the SHA-256 of the file that it replaces.
volume=$1 id=$2 entry=$3 expected=$4
enter_uploads "$volume"
staged=$PWD/$id
enter_folder_of "$volume" "$entry"

if ! exists "$name"; then
  [ "$expected" = absent ] || [ "$expected" = any ] || fail 'it differs from its copy'
  chown --reference=. "$staged"
  chmod "$(printf %o $((0$(stat -c %a .) & 0666)))" "$staged"
  mv -nT "$staged" "$name" || true
  [ ! -e "$staged" ] || fail 'it could not be created'
  sync -f .
  exit 0
fi

[ "$expected" != absent ] || fail 'it exists already'
open_file
present=/proc/$$/fd/3
signs() { stat -c '%i %s %z' "$@"; }
before=$(signs -L "$present")
[ "$expected" = any ] || [ "$(sha256sum <&3)" = "$expected  -" ] || fail 'it differs from its copy'
cp --attributes-only --preserve=mode,ownership,xattr "$present" "$staged"
chmod ug-s "$staged"
# A mount of the single file, or another hard link, would keep the earlier content after a rename.
escaped=$(printf %s "${name#.}" | sed 's/\\/\\134/g; s/ /\\040/g')
is_shared=false
if [ "$(stat -Lc %h "$present")" != 1 ] || grep -qsF "$escaped /" /proc/[0-9]*/mountinfo; then is_shared=true; fi
[ "$(signs "$name")" = "$before" ] || fail 'it differs from its copy'
if [ "$is_shared" = true ]; then cp --reflink=auto "$staged" "$present"; else mv -T "$staged" "$name"; fi
sync -f .
