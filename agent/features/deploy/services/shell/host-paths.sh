# shellcheck shell=sh
# Usage: ACTION PATH [OPTION OF TAR]...
action=$1
path=$2
shift 2

# The only member of the archive of a path that is a file.
SINGLE_FILE=.robonet-file
# Inside the path, so that it is on the same disk.
STAGING=.robonet-restore
staging=$path/$STAGING

kind() {
  if [ -d "$path" ]; then printf folder; elif [ -e "$path" ]; then printf file; else printf missing; fi
}

# Takes further folders instead of options, and prints milliseconds for each. A moved file keeps its mtime, but not its ctime.
changed_at() {
  for folder in "$path" "$@"; do
    nice find -H "$folder" -mindepth 1 -maxdepth 3 -name '.*' -prune -o -type f -printf '%C@\n' 2>/dev/null || true
    echo end
  done | awk '$1 == "end" { printf "%.0f\n", 1000 * last; last = 0; next } $1 > last { last = $1 }'
}

resolve() {
  [ -e "$path" ] || refuse 'it does not exist'
  # The empty mount point of an absent disk must not replace the backup of its files.
  host_path "$path"
  printf %s "$(realpath "$path")"
}

pack() {
  resolve >/dev/null
  if [ -d "$path" ]; then exec tar "$@" --sort=name -c -f - -C "$path" .; fi
  exec tar "$@" -c -h -f - --transform="s/.*/$SINGLE_FILE/" -C "$(dirname "$path")" "./$(basename "$path")"
}

# Prints the folder to unpack in, or nothing if the path holds files.
stage() {
  host_path "$path"
  [ -d "$path" ] || return 0
  found=$(find "$path/" -mindepth 1 -maxdepth 1 ! -name lost+found ! -name "$STAGING" -print -quit)
  [ -z "$found" ] || return 0
  rm -rf "$staging"
  mkdir -m 700 "$staging"
  printf %s "$staging"
}

unpack() {
  tar "$@" -xp -f - -C "$path"
  cat >/dev/null
}

commit() {
  if [ -f "$staging/$SINGLE_FILE" ]; then
    mv -T "$staging/$SINGLE_FILE" "$path$STAGING"
    rm -r "$staging"
    rmdir "$path"
    mv -T "$path$STAGING" "$path"
  else
    chown --reference="$staging" "$path"
    chmod --reference="$staging" "$path"
    find "$staging" -mindepth 1 -maxdepth 1 ! -name lost+found -exec mv -t "$path" {} +
    rm -r "$staging"
  fi
  sync -f "$path"
}

remove() { rm -rf --one-file-system -- "$path"; }

"$action" "$@"
