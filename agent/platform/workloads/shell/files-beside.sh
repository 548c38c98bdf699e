# shellcheck shell=sh
# Finds the files that a container of $SERVICE has written beside a writable mounted file. They are in its own layer,
# which no volume has. A *companion* is named after the mounted file, as SQLite's NAME-wal is.
# sync-gate/ungated-data.pl describes the links in $UNGATED_DATA.
#
# The parent folder of the layer has notes, which Podman deletes with the container:
#   robonet.gated    exists if its last run had the sync gate's filter
#   robonet.stored   lists the files that stored-files.sh has copied into a volume since its last run
#   robonet.mounts   lists the mounted files of its last run, or says `restored` once their volume was restored in place

# The limits for the files in one folder that are not companions. They are copied at each stop.
OTHER_FILES_MAX=100
OTHER_BYTES_MAX=16777216

# entry_in LAYERS PATH: prints the path on the node of the uppermost entry. Colons separate the layers.
entry_in() (
  IFS=:
  for layer in $1; do
    if [ -e "$layer$2" ] || [ -L "$layer$2" ]; then exec printf '%s\n' "$layer$2"; fi
  done
)

# resolve_in LAYERS PATH: follows links as the container does, so that none leads to a path of the node.
resolve_in() (
  rest=$2/ resolved='' links=0
  while [ -n "$rest" ] && [ $links -lt 40 ]; do
    part=${rest%%/*} rest=${rest#*/}
    case $part in
      '' | .) ;;
      ..) resolved=${resolved%/*} ;;
      *)
        if target=$(readlink "$(entry_in "$1" "$resolved/$part")"); then
          case $target in /*) resolved= ;; esac
          rest=$target/$rest links=$((links + 1))
        else
          resolved=$resolved/$part
        fi
        ;;
    esac
  done
  printf '%s\n' "$resolved"
)

# The following functions read the variables `own` and `image`, which name a container's layers.

# unstored_in FOLDER: prints `SIZE MTIME PATH` of each file that is not empty, and that neither the image nor a volume
# has. A mere `chown` also copies a file into the layer, and Podman itself adds an account for a numeric user.
unstored_in() {
  [ -d "$own$1" ] || return 0
  find "$own$1/" -maxdepth 1 -type f -size +0 -printf '%s %T@ %f\n' | while IFS= read -r line; do
    path=$1/${line#* * }
    case $path in /etc/passwd | /etc/group) continue ;; esac
    line=${line%"${line#* * }"}$path
    if grep -qsxF -- "$line" "${own%/*}/robonet.stored"; then continue; fi
    original=$(entry_in "$image" "$path")
    if [ -L "$original" ] || [ ! -f "$original" ] || ! cmp -s "$own$path" "$original"; then printf '%s\n' "$line"; fi
  done
}

# select_kind companions|others MOUNTED_FILE: filters such lines.
select_kind() {
  while IFS= read -r line; do
    case ${line#* * } in "$2"[!A-Za-z0-9]*) found=companions ;; *) found=others ;; esac
    [ "$found" != "$1" ] || printf '%s\n' "$line"
  done
}

# recorded_folders PODMAN_NAME: prints the folders of its layer in which it may have synced a file.
recorded_folders() {
  for link in "$UNGATED_DATA/$SERVICE/beside ${1#*.} "*; do
    folder=$(readlink "$link") || continue
    case $folder in "$own" | "$own"/*) printf '%s\n' "${folder#"$own"}" ;; esac
  done
}

# saved_in PODMAN_NAME KIND MOUNTED_FILE: prints the files on which the app may rely. A companion always counts. Other
# files do not if the listener has seen all syncs of the container, and none in that folder.
saved_in() {
  if [ "$2" = others ] && [ -e "${own%/*}/robonet.gated" ] && ! recorded_folders "$1" | grep -qxF -- "${3%/*}"; then return; fi
  unstored_in "${3%/*}" | select_kind "$2" "$3"
}

# Reads such lines.
is_within_limits() {
  awk -v files="$OTHER_FILES_MAX" -v bytes="$OTHER_BYTES_MAX" '{ sum += $1 } END { exit NR > files || sum > bytes }'
}

# record_folder PODMAN_NAME FOLDER
record_folder() {
  id=found-$(printf %s "$own$2" | cksum | cut -d ' ' -f 1)
  (umask 077 && mkdir -p "$UNGATED_DATA/$SERVICE" && ln -sT "$own$2" "$UNGATED_DATA/$SERVICE/beside ${1#*.} $id") 2>/dev/null || true
}

# files_beside PODMAN_NAME...: prints the files that the removal of these containers would lose, and records their
# folders. For a running container it leaves out those that its stop will store. It fails if Podman cannot describe one.
files_beside() (
  [ $# -gt 0 ] || exit 0
  layers='.GraphDriver.Data.UpperDir .GraphDriver.Data.LowerDir'
  format="{{\$name := print .Name \" \" .State.Status}}{{\$layers := println $layers}}{{range .Mounts}}{{if .RW}}{{println \$name .Source}}"
  mounts=$(podman container inspect --format="$format{{\$layers}}{{println .Destination}}{{end}}{{end}}" "$@") || exit
  files=$(printf '%s\n' "$mounts" | grep . | while read -r name status source && read -r own image && IFS= read -r target; do
    case $source in "$SUBPATHS"/*) ;; *) continue ;; esac
    target=$(resolve_in "$own:$image" "$target")
    # Before the first start, the layers may lack the mount point.
    [ -d "$(entry_in "$own:$image" "$target")" ] || printf '%s\n' "$name $status $own ${image:-/nonexistent} $target"
  done)
  printf '%s\n' "$files" | grep . | while read -r name status own image target; do
    others=$(saved_in "$name" others "$target")
    saved=$(saved_in "$name" companions "$target" && printf %s "$others")
    [ -z "$saved" ] || record_folder "$name" "${target%/*}"
    if [ "$status" != running ]; then
      printf '%s\n' "$saved"
    elif ! printf '%s\n' "$others" | is_within_limits; then
      printf '%s\n' "$others" | sort -rn
    fi
    # The listener also records the folders below. Nothing stores their files.
    beside=$(printf '%s\n' "$files" | grep "^$name " | cut -d ' ' -f 5- | sed 's|/[^/]*$||')
    recorded_folders "$name" | while IFS= read -r folder; do
      printf '%s\n' "$beside" | grep -qxF -- "$folder" || unstored_in "$folder"
    done
  done | sed -n 's/^[^ ]* [^ ]* //p'
)

may_have_files_beside() (
  found=$(files_beside "$@") || exit 0
  [ -n "$found" ]
)
