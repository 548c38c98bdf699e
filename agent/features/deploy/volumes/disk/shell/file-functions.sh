# shellcheck shell=sh
# The app can put a link anywhere in its volume at any time. So each function first gets hold of its target, and then
# checks where that is. calls.ts has the messages too.

# enter_folder_of VOLUME ENTRY: sets `name`. An empty entry is the volume's top.
enter_folder_of() {
  is_folder "$1" || fail 'the volume is not there'
  path=$(realpath -e "$1")/${2:-.}
  name=./${path##*/}
  cd -P "${path%/*}" 2>/dev/null || fail 'it is not there'
  [ "$PWD" = "${path%/*}" ] || fail 'it is not there'
}

# enter_parent VOLUME ENTRY: the same for an entry that must exist.
enter_parent() {
  enter_folder_of "$@"
  exists "$name" || fail 'it is not there'
}

# enter_uploads VOLUME: changes to the folder beside the volume in which uploads wait until they are complete.
enter_uploads() {
  is_folder "$1" || fail 'the volume is not there'
  uploads=$(realpath -e "${1%/*}")/.uploads
  (umask 077 && mkdir -p "$uploads")
  { cd -P "$uploads" && [ "$PWD" = "$uploads" ]; } || fail 'the folder for uploads is a link'
}

# Opens `name` as descriptor 3.
open_file() {
  { [ -f "$name" ] && [ ! -L "$name" ]; } || fail 'it is not a plain file'
  exec 3<"$name"
  { [ "$(readlink "/proc/$$/fd/3")" = "$path" ] && [ -f "/proc/$$/fd/3" ]; } || fail 'it is not a plain file'
}
