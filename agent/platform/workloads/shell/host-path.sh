# shellcheck shell=sh

refuse() {
  echo "$1" >&2
  exit 1
}

# is_absent_disk FOLDER: whether fstab, or a desktop under /media/USER, would mount a disk there.
is_absent_disk() {
  if findmnt --fstab --mountpoint "$1" >/dev/null 2>&1 && ! mountpoint -q "$1"; then return 0; fi
  owner=${1%/*}
  case $1 in
    /media/*/*) [ ! -e "$1" ] && id -- "${owner#/media/}" >/dev/null 2>&1 ;;
    *) false ;;
  esac
}

# host_path PATH: creates a missing folder, as Docker does, but not in the place of a disk that is not mounted.
host_path() {
  # Triggers an automount.
  ls -d "$1/." >/dev/null 2>&1 || true
  part=$(realpath -m "$1")
  while [ "$part" != / ]; do
    if is_absent_disk "$part"; then refuse "the disk for $part is not mounted"; fi
    part=$(dirname "$part")
  done
  [ ! -e "$1" ] || return 0
  case $1 in
    /dev/* | /proc/* | /sys/*) refuse "$1 does not exist" ;;
  esac
  mkdir -p "$1"
}
