# shellcheck shell=sh
# Finds the files that a container of $SERVICE has written beside a writable mounted file, such as SQLite's NAME-wal. They
# are in its own layer, which no volume has. sync-gate/ungated-data.pl describes the links in $UNGATED_DATA.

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

# first_written OWN_LAYER IMAGE_LAYERS FOLDER: prints a file that is not empty and differs from the image's. A mere
# `chown` also copies a file into the layer, and Podman itself adds an account for a numeric user.
first_written() (
  for file in "$1$3"/* "$1$3"/.*; do
    if [ -L "$file" ] || [ ! -f "$file" ] || [ ! -s "$file" ]; then continue; fi
    path=${file#"$1"}
    case $path in /etc/passwd | /etc/group) continue ;; esac
    original=$(entry_in "$2" "$path")
    if [ -L "$original" ] || [ ! -f "$original" ] || ! cmp -s "$file" "$original"; then exec printf '%s\n' "$path"; fi
  done
)

# record_files_beside PODMAN_NAME...: prints such a file for each mounted file, and records its folder.
record_files_beside() (
  layers='.GraphDriver.Data.UpperDir .GraphDriver.Data.LowerDir'
  format="{{\$name := .Name}}{{\$layers := println $layers}}{{range .Mounts}}{{if .RW}}{{println \$name .Source}}"
  mounts=$(podman container inspect --format="$format{{\$layers}}{{println .Destination}}{{end}}{{end}}" "$@") || exit
  printf '%s\n' "$mounts" | grep . | while read -r name source && read -r own image && IFS= read -r target; do
    case $source in "$SUBPATHS"/*) ;; *) continue ;; esac
    target=$(resolve_in "$own:$image" "$target")
    [ -f "$(entry_in "$own:$image" "$target")" ] || continue
    written=$(first_written "$own" "$image" "${target%/*}")
    [ -n "$written" ] || continue
    printf '%s\n' "$written"
    id=found-$(printf %s "$own${target%/*}" | cksum | cut -d ' ' -f 1)
    (umask 077 && mkdir -p "$UNGATED_DATA/$SERVICE" && ln -sT "$own${target%/*}" "$UNGATED_DATA/$SERVICE/beside ${name#*.} $id") 2>/dev/null || true
  done
)

# files_beside PODMAN_NAME...: also prints a file of each folder that the listener has recorded, which may be deeper.
# It fails if Podman cannot describe a container.
files_beside() (
  for name; do
    for link in "$UNGATED_DATA/$SERVICE/beside ${name#*.} "[0-9]*; do
      [ ! -d "$link" ] || find "$link/" -maxdepth 1 -type f -size +0 -printf '%f\n' -quit
    done
  done
  [ $# = 0 ] || record_files_beside "$@"
)

may_have_files_beside() (
  found=$(files_beside "$@") || exit 0
  [ -n "$found" ]
)
