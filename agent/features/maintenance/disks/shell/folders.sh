# shellcheck shell=sh
# Runs one of these functions, in a private mount namespace.

size() {
  uncover_storage
  # Files come and go meanwhile.
  du -scxB1 "$@" 2>/dev/null | tail -n 1 | cut -f 1
}

# Prints something if Podman has storage, containers or volumes that the owner has set up.
is_podman_shared() {
  if mountpoint -q "$STORAGE" || [ "$(realpath -m "$STORAGE")" != "$STORAGE" ]; then echo yes; fi
  command -v podman >/dev/null || return 0
  [ "$(podman info --format '{{.Store.GraphDriverName}} {{.Store.GraphRoot}}')" = "overlay $STORAGE" ] || echo yes
  podman ps --all --format '{{.Names}}' | grep -v '^robonet-' || true
  podman volume ls --quiet
}

is_claimed() { [ "$(cat "$1/incomplete" 2>/dev/null)" = "$2" ]; }

# claim ROOT/volumes/data MOVE
claim() {
  ! is_claimed "$1" "$2" || return 0
  if [ -d "$1" ] && [ -n "$(find "$1" -mindepth 1 ! -name incomplete -print -quit)" ]; then
    aside=$(mktemp -d "${1%/*/*}-earlier-XXXXXX")/volumes
    mkdir "$aside"
    mv "$1" "$aside/"
  fi
  for folder in "${1%/*}" "$1"; do [ -d "$folder" ] || mkdir -m 700 "$folder"; done
  echo "$2" >"$1/incomplete"
  sync -f "$1"
}

complete_claim() {
  rm -f "$1/incomplete" "$1/.copied"
  sync "$1"
}

discard() { ! is_claimed "$1" "$2" || empty_folder "$1"; }

remove() {
  uncover_storage
  [ -d "$1" ] || return 0
  empty_folder "$1"
  [ "$1" = "$STORAGE" ] || mountpoint -q "$1" || rmdir "$1"
}

# 24 means that files have vanished, which only a running app can cause. 23 with the sender's EIO means bad blocks.
transfer() {
  code=0
  errors=$(rsync -aHAXS --numeric-ids --modify-window=-1 "$@" "$from/" "$to/" 2>&1) || code=$?
  if [ $code = 0 ] || { [ $code = 24 ] && [ "$is_final" = false ]; }; then return; fi
  [ $code = 23 ] || fail "$errors"
  printf '%s\n' "$errors" | grep -aq '^rsync: \[sender\] .* (5)$' || fail "$errors"
  echo unreadable
  exit 0
}

# .copied has the time at which the last complete pass began. Without it, a power cut may have torn any file.
begin_pass() {
  from=$1 to=$2 is_final=$3
  require rsync rsync
  since=$(cat "$to/.copied" 2>/dev/null) || true
  began=$(date +%s)
  compare=
  [ -n "$since" ] || [ ! -d "$to/$4" ] || compare=--checksum
  rm -f "$to/.copied"
  sync -f "$from" "$to"
}

end_pass() {
  sync -f "$to"
  echo "$began" >"$to/.copied"
}

# copy_volumes FROM TO IS_FINAL: everything but the pool.
copy_volumes() {
  begin_pass "$@" local
  # A write through mmap, or within one clock tick, may leave the size and time that the last pass saw.
  if [ -n "$since" ]; then
    (cd "$from" && find . -path './pool*' -prune -o -type f -newerct "@$((since - 1))" -print0) |
      transfer --ignore-times --ignore-missing-args --from0 --files-from=-
  fi
  transfer ${compare:+"$compare"} --delete --exclude='/pool*' --exclude=/incomplete --exclude=/.copied
  end_pass
}

# copy_images FROM TO IS_FINAL. No image has changed since the pass before the final one, which thus skips their files.
copy_images() {
  uncover_storage
  [ -d "$1" ] || return 0
  [ -d "$2" ] || mkdir -m 700 "$2"
  begin_pass "$@" overlay
  set -- --exclude=/.copied --exclude=/overlay/backingFsBlockDev --filter='-p /overlay/*/merged/*' --filter='P /volumes/**'
  if [ "$is_final" = true ]; then
    ! grep -q "upperdir=$STORAGE/" /proc/1/mountinfo || fail 'a container that belongs to no app is running'
    set -- "$@" --filter='-p /overlay/*/diff/*'
  fi
  transfer ${compare:+"$compare"} --delete "$@"
  end_pass
}

"$@"
