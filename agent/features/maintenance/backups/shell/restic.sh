# shellcheck shell=sh
# Usage: PASSWORD CACHE back_up PATH IS_FULL_READ_DUE [OPTION]... or PASSWORD CACHE prune [OPTION]...
# restic speaks HTTP/2 to what it takes for rclone, which is this script's standard input and output.
exec 3<&0 4>&1 </dev/null >/dev/null
# restic assembles each pack in a temporary file, which must not pass through a card.
export RESTIC_PASSWORD="$1" TMPDIR=/dev/shm
cache=$2
shift 2

CACHE_FREE_KB_MIN=2097152
INCOMPLETE_SNAPSHOT=3

run() {
  if [ "$(df -k --output=avail "$cache" | tail -n 1)" -ge $CACHE_FREE_KB_MIN ]; then
    set -- --cache-dir="$cache" --cleanup-cache "$@"
  else
    find "$cache" -mindepth 1 -delete || true
    set -- --no-cache "$@"
  fi
  restic --quiet --repo=rclone:tunnel -o rclone.connections=2 -o rclone.program=sh \
    -o "rclone.args=-c 'cat <&3 & cat >&4; kill \$!'" "$@"
}

# A power cut may have damaged the cache, which restic 0.14 never repairs.
fail() {
  find "$cache" -type f -delete || true
  exit "$1"
}

prune() {
  run prune "$@" || fail $?
}

back_up() {
  path=$1 is_full_read_due=$2
  shift 2
  if [ ! -e "$path" ] || [ -L "$path" ]; then
    echo 'it is not there' >&2
    exit 1
  fi
  # Each btrfs snapshot has another device ID, with which restic would store every folder's listing again.
  if restic features 2>&1 | grep -q device-id-for-hardlinks; then
    export RESTIC_FEATURES=device-id-for-hardlinks
    set -- --no-scan "$@"
  fi
  # These file systems number their inodes anew at each mount. The option also ignores change times.
  case $(stat -f -c %T "$path") in
    msdos | exfat | fuse* | cifs | smb*)
      set -- --ignore-inode "$@"
      [ "$is_full_read_due" = false ] || set -- --force "$@"
      ;;
  esac
  cd "$(dirname "$path")" || exit
  device=$(stat -c %d "$path")
  code=0
  errors=$(run backup "$@" -- "$(basename "$path")" 2>&1) || code=$?
  if [ "$(stat -c %d "$path" 2>/dev/null)" != "$device" ]; then
    echo 'it has vanished while it was read' >&2
    exit 1
  fi
  [ $code != 0 ] || return 0
  if [ $code = $INCOMPLETE_SNAPSHOT ]; then
    # restic gives a file that has vanished the same exit code as one that it cannot read.
    # From 0.19 on, so it does for a file that it has stored without one of its extended attributes.
    errors=$(printf '%s\n' "$errors" | grep -avE ': (no such file or|not a) directory$|changed type, refusing to archive$|^(error: )?can not obtain extended attribute |^Warning: at least one|^$') || return 0
  fi
  printf '%s\n' "$errors" | head -n 3 >&2
  fail $code
}

"$@"
