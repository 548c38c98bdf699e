# shellcheck shell=sh
# Usage: ACTION VOLUME [ARGUMENT]...
# The app can put a link anywhere in its volume, so no action follows one.
action=$1
volume=$2
shift 2

# No volume's name starts with a dot.
manifest=${volume%/*}/.${volume##*/}.delivered

read_manifest() { [ ! -f "$manifest" ] || cat "$manifest"; }

# write_manifest SIZE, with the content on standard input
write_manifest() {
  umask 077
  rm -f "$manifest.new"
  dd of="$manifest.new" conv=excl,fsync status=none
  [ "$(stat -c %s "$manifest.new")" = "$1" ]
  mv -T "$manifest.new" "$manifest"
}

first_entry() { find "$root" -mindepth 1 -print -quit; }

# enter FILE: changes to the file's folder unless a link leads there, and sets `name`.
enter() {
  folder=$root/$1
  folder=${folder%/*}
  name=./${1##*/}
  cd -P "$folder" 2>/dev/null && [ "$PWD" = "$folder" ]
}

# show BLOCKS: prints the start of the entered file.
show() { dd if="$name" iflag=nofollow,nonblock,fullblock bs=64K count="$1" status=none; }

preview() {
  if enter "$1" && [ -f "$name" ] && [ ! -L "$name" ]; then show 1; fi
}

hash_files() {
  parent=
  for path; do
    full=$root/$path
    if [ "${full%/*}" != "$parent" ]; then
      parent=${full%/*}
      resolved=$(realpath -m "$parent")
    fi
    if [ "$resolved" != "$parent" ] || [ -L "$full" ]; then
      echo other
    elif [ ! -e "$full" ]; then
      echo missing
    elif enter "$path" && [ -f "$name" ]; then
      show 256 | sha256sum | cut -c1-64
    else
      echo other
    fi
  done
}

# Like `enter`, but creates the missing folders.
create_and_enter() {
  if enter "$1"; then return 0; fi
  case $1 in
    */*) create_and_enter "${1%/*}" ;;
    *) exit 1 ;;
  esac
  mkdir -m 755 "$name"
  chown -h --reference=. "$name"
  enter "$1"
}

# write_files [PATH MODE SIZE]..., with the contents on standard input. What is new gets its folder's owner.
write_files() {
  while [ $# -gt 0 ]; do
    create_and_enter "$1"
    model=.
    mode=$2
    if [ -f "$name" ]; then
      model=$name
      mode=$(printf %o $((0$(stat -c %a "$name") & 0666 | 0$2 & 0111)))
    fi
    rm -f .robonet-new
    (
      umask 077
      dd of=.robonet-new conv=excl,fsync iflag=fullblock,count_bytes bs=64K count="$3" status=none
    )
    [ "$(stat -c %s .robonet-new)" = "$3" ]
    exec 3<.robonet-new
    [ "$(readlink /proc/self/fd/3)" = "$PWD/.robonet-new" ]
    chown --reference="$model" /proc/self/fd/3
    chmod "$mode" /proc/self/fd/3
    mv -T .robonet-new "$name"
    sync .
    shift 3
  done
}

delete_files() {
  for path; do
    enter "$path" || continue
    rm -f "$name"
    sync .
  done
}

has_entries() { [ -d "$1" ] && [ -n "$(find "$1" -mindepth 1 -print -quit)" ]; }

# take_folder FOLDER MAY_REPLACE: the folder stays whole until its copy is on the disk. While the file `taking` exists,
# the volume holds only a part of it.
take_folder() {
  taking=${volume%/*}/.${volume##*/}.taking
  taken=${1%/*}/.${1##*/}.taken
  if has_entries "$1" && { [ "$2" = true ] || [ -e "$taking" ] || ! has_entries "$root"; }; then
    : >"$taking"
    sync -f "$taking"
    find "$root" -mindepth 1 -delete
    cp -a --reflink=auto "$1/." "$root"
    sync -f "$root"
    rm -rf "$taken"
    mv -T "$1" "$taken"
    sync -f "$taken"
  fi
  rm -rf "$taking" "$taken"
}

return_folder() {
  if has_entries "$1" || ! has_entries "$root"; then return 0; fi
  partial=${1%/*}/.${1##*/}.partial
  mkdir -p "${1%/*}"
  rm -rf "$partial"
  cp -a --reflink=auto "$root" "$partial"
  sync -f "$partial"
  mv -T "$partial" "$1"
}

# find_copy COPY ORIGIN: prints the copy's path if it is from that bundle. An older copy names no bundle.
find_copy() {
  if [ -f "$1" ] && { [ ! -e "$1.bundle" ] || grep -qxF "$2" "$1.bundle"; }; then echo "$1"; fi
}

# take_copy PATH COPY UNCHANGED
take_copy() {
  if [ -e "$root/$1" ] && [ "$(sha256sum <"$2" | cut -c1-64)" = "$3" ]; then return 0; fi
  # shellcheck disable=SC2094
  write_files "$1" "$(stat -c %a "$2")" "$(stat -c %s "$2")" <"$2"
  chown -h --reference="$2" "$name"
}

# return_copy PATH COPY ORIGIN
return_copy() {
  [ -z "$(find_copy "$2" "$3")" ] || return 0
  if ! enter "$1" || [ ! -f "$name" ] || [ -L "$name" ]; then return 0; fi
  mkdir -p "${2%/*}"
  rm -rf "$2" "$2.partial"
  dd if="$name" of="$2.partial" iflag=nofollow,nonblock bs=64K conv=fsync status=none
  chown "$(stat -c %u:%g "$name")" "$2.partial"
  chmod "$(stat -c %a "$name")" "$2.partial"
  echo "$3" >"$2.bundle"
  mv -T "$2.partial" "$2"
}

case $action in
  *_manifest) ;;
  *) root=$(realpath -e "$volume") ;;
esac
"$action" "$@"
