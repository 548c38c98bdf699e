# shellcheck shell=sh
# shellcheck disable=SC2154 # container.sh sets $container
# Copies the files beside a mounted file (files-beside.sh) into that file's volume when $container stops, and back before
# it starts. So a snapshot of a stopped container has them, and they follow an update, an undo, a restore and a move.
#
# `each_file COMMAND...` adds `TARGET VOLUME NAME...` for each writable mounted file. Under VOLUME/.robonet-beside, the
# folder CONTAINER/FILE.companions or CONTAINER/FILE.others has:
#   stamp          a link that is written last, and says when the copies apply. It never exists while the container runs
#   stored.NAME    the copies
#   unused.NAME    copies that did not apply, which only the owner deletes
#
# While the container runs, each snapshot gets its *journals*: the companions whose names end in `wal` or `journal`.
# volumes/disk/shell/copy-journals.pl keeps them in CONTAINER/FILE.journals, with a stamp that holds in the snapshot. It
# does so for each *registration*, a file in $UNGATED_DATA/.journals/PODMAN_NAME. A registration lasts from when the layer
# has the journals until the stop has stored them, also through a boot. Meanwhile the layer is newer than those copies.
#
# Another container may have the volume mounted, so these functions follow no link in it.

read_layers() {
  layers=$(podman container inspect --format='{{.GraphDriver.Data.UpperDir}} {{.GraphDriver.Data.LowerDir}}' "$container") || return
  own=${layers%% *} image=${layers#* }
  notes=${own%/*}
  [ -d "$own" ]
}

# select_file KIND TARGET VOLUME NAME...: sets the variables for the functions below.
select_file() {
  kind=$1 volume=$3
  target=$(resolve_in "$own:$image" "$2")
  shift 3
  subpath=$(IFS=/ && printf %s "$*")
  store=$(IFS=_ && printf %s "$*").$kind
  registration=$UNGATED_DATA/.journals/$container/${volume##*/}_${store%.*}
  if [ "$kind" != others ]; then
    prefix=$target stored=stored.${subpath##*/}
  else
    prefix=${target%/*}/ stored=stored.
  fi
}

# Companions apply only to the same contents of the mounted file, because an old WAL would damage another database. The
# checksum covers its first 64 MiB, so that a stop stays short. Other files apply only to a container with the same
# settings, because one that is replaced starts without them under Docker.
print_stamp() {
  [ "$kind" != others ] || exec printf %s "$SETTINGS"
  stat --printf='%s ' "$volume/$subpath" &&
    dd if="$volume/$subpath" iflag=nofollow,nonblock bs=1M count=64 status=none | md5sum | cut -c 1-32
}

enter_store() {
  cd -P "$volume" || exit
  for part in .robonet-beside "$NAME" "$store"; do enter_folder "$part"; done
}

print_registration() {
  printf '%s\0' "$SERVICE" "$own" "$target" "$volume" "$subpath" ".robonet-beside/$NAME/${store%.*}.journals"
}

is_registered() { print_registration | cmp -s - "$registration"; }

# The copying needs Perl.
register() (
  if is_registered || [ ! -x /usr/bin/perl ]; then exit 0; fi
  umask 077
  registry=${registration%/*}
  mkdir -p "$registry" && print_registration >"$registry/.new" && sync "$registry/.new" &&
    mv -T "$registry/.new" "$registration" && sync "$registry" "${registry%/*}"
)

# The stored companions replace the copies of the journals. If there are none, the app has deleted its journals.
forget_journals() (
  select_file journals "$@" || exit
  if [ -e "$registration" ]; then exec 9<"${registration%/*}" && flock 9 || exit; fi
  if [ -e "$volume/.robonet-beside/$NAME/$store/journals" ]; then
    enter_store
    rm -rf stamp ./stored.* journals file && sync -f . || exit
  fi
  rm -f "$registration"
)

# Files are read and written through the mounted layers, because the layer alone may have only a file's metadata.
mount_root() {
  root=$(podman --log-level=error mount "$container") || exit
  trap 'cd / && podman --log-level=error unmount "$container" >/dev/null' EXIT
}

# store_kind KIND TARGET VOLUME NAME...
store_kind() (
  select_file "$@" || exit
  files=$(saved_in "$container" "$kind" "$target")
  [ -n "$files" ] || exit 0
  [ "$kind" = companions ] || printf '%s\n' "$files" | is_within_limits || exit
  enter_store
  # The container has not run since, and may have got only a part of those copies.
  [ ! -L stamp ] || exit 1
  stamp=$(print_stamp) || exit
  rm -rf ./stored.*
  mount_root
  printf '%s\n' "$files" | while IFS= read -r line; do
    path=${line#* * }
    [ -f "$own$path" ] && cp -aT --remove-destination "$root$path" "./$stored${path#"$prefix"}" || exit
  done || {
    rm -rf ./stored.*
    exit 1
  }
  sync -f . && ln -sT "$stamp" stamp && sync -f . || exit
  printf '%s\n' "$files" >>"$notes/robonet.stored"
)

# A container that has not started since a restore has no journals yet, and the copies are then the only ones.
store_companions() (
  store_kind companions "$@" && select_file journals "$@" || exit
  if is_registered; then forget_journals "$@"; fi
)

# A file that cannot be stored stays in the layer only, and kept-containers.sh then keeps the container.
store_files() (
  read_layers || exit
  # After a crash, the volumes may have been restored or moved before the container is looked at.
  has_same_mounts || exit
  each_file store_companions && each_file store_kind others
)

# Without the note, nothing tells which files a container with other settings had mounted.
store_files_of_replaced() (
  SETTINGS=replaced
  read_layers && [ -s "$notes/robonet.mounts" ] && store_files
)

has_same_mounts() { [ ! -s "$notes/robonet.mounts" ] || [ "$(cat "$notes/robonet.mounts")" = "$(each_file printf '%s\n')" ]; }

# The volume's copies decide, because it may have been restored to a snapshot with other companions or none.
delete_stored_companions() (
  [ -e "$notes/robonet.stored" ] || exit 0
  select_file companions "$@" || exit
  select_kind companions "$target" <"$notes/robonet.stored" | while IFS= read -r line; do
    path=${line#* * }
    if [ "$(find "$own$path" -maxdepth 0 -printf '%s %T@' 2>/dev/null) $path" = "$line" ]; then rm "$own$path" || exit; fi
  done
)

# restore_kind KIND TARGET VOLUME NAME...
restore_kind() (
  select_file "$@" || exit
  [ -L "$volume/.robonet-beside/$NAME/$store/stamp" ] || exit 0
  stamp=$(print_stamp) || exit
  enter_store
  mount_root
  folder=$root${target%/*}
  for copy in "./$stored"*; do
    path=$prefix${copy#"./$stored"}
    if [ -L "$copy" ] || [ ! -f "$copy" ]; then continue; fi
    # shellcheck disable=SC3013 # dash has -nt
    if [ -s "$own$path" ] && ! [ "$copy" -nt "$own$path" ]; then continue; fi
    if [ "$(readlink stamp)" = "$stamp" ]; then
      mkdir -p "$folder" && cp -aT --remove-destination "$copy" "$folder/$FILLING" && sync "$folder/$FILLING" &&
        mv -T "$folder/$FILLING" "$root$path" || exit
    else
      unused=unused.${copy#./stored.}
      mv -T "$copy" "./$unused" || exit
      log_for_app "roboNet: container $NAME starts without $path, which it had saved beside $target. The volume ${volume##*/} has that file as .robonet-beside/$NAME/$store/$unused"
    fi
  done
  sync -f "$own" || exit
  [ "$kind" = others ] || register || exit
  # The copies of journals stay, so that every snapshot has them.
  [ "$kind" = journals ] || { rm stamp && sync -f . && rm -rf ./stored.*; }
)

# The copies of journals apply only if the volume comes from a snapshot of a running container.
restore_companions() (
  select_file companions "$@" || exit
  if [ -L "$volume/.robonet-beside/$NAME/$store/stamp" ]; then
    forget_journals "$@" && restore_kind companions "$@" || exit
  elif ! is_registered; then
    restore_kind journals "$@" || exit
  fi
  register
)

log_for_app() {
  printf '%s\n' "CONTAINER_TAG=robonet-service-$SERVICE.service" "CONTAINER_NAME=$container" "MESSAGE=$(printf %s "$1" | tr '\n' ' ')" |
    logger --journald || true
}

# It can be repeated after an interruption at any point. The container must not start if it fails.
restore_files() (
  read_layers || exit
  each_file delete_stored_companions && rm -f "$notes/robonet.stored" || exit
  each_file restore_companions && each_file restore_kind others || exit
  each_file printf '%s\n' >"$notes/robonet.mounts" || true
  # This records the files for the sync gate, whose filter an earlier run may have lacked.
  files_beside "$container" >/dev/null
  rm -f "$notes/robonet.gated"
)

# note_filter ROOT OCI_CONFIGURATION
note_filter() {
  if grep -q '"listenerMetadata"' "$2"; then true >"${1%/*}/robonet.gated"; fi
}

# Whether the container has the only copy of files that belong to other contents of its volumes, as after a power cut
# and a restore.
has_outdated_files() (
  read_layers && ! has_same_mounts && may_have_files_beside "$container"
)
