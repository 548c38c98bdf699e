# shellcheck shell=sh
# Prepares the sources of a container's mounts.

# A volume that holds only these folders counts as empty. The second stays until a new volume has its owner.
FILLING=.robonet-filling
UNOWNED=.robonet-unowned

is_empty() { [ -z "$(ls -A -I "$FILLING" -I "$UNOWNED" "$1")" ]; }

owner_and_mode() { stat -Lc '%u:%g %a' "$1"; }

mark_if_new() {
  if is_empty "$1" && [ "$(stat -c %u "$1")" = 0 ]; then mkdir -p "$1/$UNOWNED"; fi
}

give_if_new() {
  [ -d "$1/$UNOWNED" ] || return 0
  give "$@"
  rm -rf "${1:?}/$UNOWNED"
}

# copy_whole FOLDER VOLUME: moves the files into place only when all are copied, so that a killed copy is repeated.
copy_whole() (
  cd -P "$2" || exit
  volume=$PWD
  rm -rf "$FILLING"
  chown --reference="$1" "$volume"
  chmod --reference="$1" "$volume"
  if is_empty "$1"; then exit 0; fi
  mkdir "$FILLING" && cd -P "$FILLING" && [ "$PWD" = "$volume/$FILLING" ] && cp -a "$1/." . || exit
  find . -mindepth 1 -maxdepth 1 -exec mv -t "$volume" {} +
  rmdir "$volume/$FILLING"
)

# A volume that stays empty would cost three runs of Podman at each start. An image is named by its digest, so what
# they found stays true. A line that a power cut has left unfinished matches nothing.
# is_known IMAGE FACT
is_known() {
  [ -e "$IMAGE_FACTS/${1##*:}" ] || return
  while read -r fact; do
    [ "$fact" != "<$2>" ] || return 0
  done <"$IMAGE_FACTS/${1##*:}"
  return 1
}

# remember IMAGE FACT
remember() {
  if mkdir -p "$IMAGE_FACTS"; then printf '<%s>\n' "$2" >>"$IMAGE_FACTS/${1##*:}" || true; fi
} 2>/dev/null

# fill VOLUME IMAGE FOLDER: fills an empty volume with the image's folder, as Docker does.
# An image's links lead nowhere outside it.
fill() {
  is_empty "$1" || return 0
  if is_known "$2" "lacks $3" || is_known "$2" "has an empty $3 of $(owner_and_mode "$1")"; then
    rm -rf "${1:?}/$FILLING"
    return 0
  fi
  root=$(realpath "$(podman image mount "$2")")
  source=$(LC_ALL=C realpath -e "$root$3" 2>&1) || true
  case $source in
    realpath:*': No such file or directory') is_empty "$root" || remember "$2" "lacks $3" ;;
    "$root"/*)
      if [ -d "$source" ]; then
        copy_whole "$source" "$1"
        if is_empty "$source"; then remember "$2" "has an empty $3 of $(owner_and_mode "$source")"; fi
      fi
      ;;
  esac
  podman image unmount "$2" >/dev/null
}

# give VOLUME IMAGE USER: hands a new volume to the container's user, who under Docker would have been given a folder
# with mkdir and chown.
give() {
  if [ -z "$3" ] && [ "$(stat -c %u "$1")" != 0 ]; then return 0; fi
  if [ -z "$3" ] && is_known "$2" 'runs as root'; then return 0; fi
  user=${3:-$(podman image inspect --format='{{.Config.User}}' "$2")}
  case $user in
    '' | 0 | 0:* | root | root:*)
      [ -n "$3" ] || remember "$2" 'runs as root'
      return 0
      ;;
    *[!0-9:]*) user=$(numeric_user "$2" "${user%%:*}") ;;
  esac
  [ -z "$user" ] || chown -hR -- "$user" "$1"
}

# give_if_private COPY IMAGE USER: a copy has lost its owner, so the container's user could not read a file of mode 600.
give_if_private() {
  if [ -n "$(find "$1" ! -perm -o=r -print -quit)" ]; then give "$@"; fi
}

# numeric_user IMAGE NAME: prints UID:GID, or nothing.
numeric_user() {
  root=$(realpath "$(podman image mount "$1")")
  accounts=$(realpath -e "$root/etc/passwd") || accounts=
  case $accounts in
    "$root"/*) [ -f "$accounts" ] || accounts=/dev/null ;;
    *) accounts=/dev/null ;;
  esac
  awk -F: -v name="$2" '$1 == name || $3 == name { print ($3 + 0) ":" ($4 + 0); exit }' "$accounts"
  podman image unmount "$1" >/dev/null
}

release_folder() {
  umount -l "$1" 2>/dev/null || true
  rmdir "$1" 2>/dev/null || true
}

# enter_folder NAME: changes to a folder of the working directory, and creates it if it is missing. It follows no link.
enter_folder() {
  expected=$PWD/$1
  if [ ! -e "./$1" ] && [ ! -L "./$1" ]; then
    mkdir -m 755 "./$1"
    chown -h --reference=. "./$1"
  fi
  if ! cd -P "./$1" || [ "$PWD" != "$expected" ]; then refuse "$1 in its volume is not a plain folder"; fi
}

# hold_folder MOUNTPOINT VOLUME NAME...: binds a folder of a volume. Another container could replace it with a link
# before Podman resolves its path, so this binds the working directory after checking where that is.
hold_folder() (
  point=$1
  release_folder "$point"
  install -d -m 700 "${point%/*}" "$point"
  cd -P "$2" || exit
  shift 2
  for part; do enter_folder "$part"; done
  mount --no-canonicalize --bind /proc/self/cwd "$point"
)

release_file() {
  umount -l "$1" 2>/dev/null || true
  rm -f "$1" 2>/dev/null || true
}

# hold_file MOUNTPOINT VOLUME NAME...: binds a file of a volume, through a descriptor whose path it has checked.
hold_file() (
  point=$1
  release_file "$point"
  install -d -m 700 "${point%/*}"
  : >"$point"
  cd -P "$2" || exit
  shift 2
  while [ $# -gt 1 ]; do
    enter_folder "$1"
    shift
  done
  if [ ! -e "./$1" ] && [ ! -L "./$1" ]; then
    dd if=/dev/null of="./$1" conv=excl status=none
    chown -h --reference=. "./$1"
  fi
  [ -f "./$1" ] || refuse "$1 in its volume is not a plain file"
  exec 3<"./$1"
  [ "$(readlink /proc/self/fd/3)" = "$PWD/$1" ] || refuse "$1 in its volume is not a plain file"
  mount --no-canonicalize --bind /proc/self/fd/3 "$point"
)

# hold_tmpfs MOUNTPOINT OPTIONS
hold_tmpfs() {
  release_folder "$1"
  install -d -m 700 "${1%/*}" "$1"
  mount -t tmpfs -o "nosuid,nodev,$2" tmpfs "$1"
}

# hold_share MOUNTPOINT OPTIONS_FILE SERVER DEVICE TYPE FLAGS: the kernel takes only an address, and needs no helper
# program.
hold_share() {
  release_folder "$1"
  # Unlike chmod, this does not reach a share that is still mounted.
  (umask 077 && mkdir -p "$1")
  address=$({ getent ahostsv4 "$3" || getent ahosts "$3"; } | awk '{ print $1; exit }')
  [ -n "$address" ] || refuse "the share $4 cannot be mounted: the name $3 is unknown"
  if [ "$(uname -m)" = x86_64 ]; then mount_call=165; else mount_call=40; fi
  # shellcheck disable=SC2016
  error=$(LC_ALL=C timeout -k 1 30 perl -e 'my ($call, $device, $point, $type, $flags, $address) = @ARGV;
    my $data = join ",", "addr=$address", grep { length } do { local $/; <STDIN> };
    syscall($call + 0, $device, $point, $type, $flags + 0, $data) == 0 or die "$!\n"' \
    "$mount_call" "$4" "$1" "$5" "$6" "$address" <"$2" 2>&1) && return
  case $error in
    '') error='the server does not answer' ;;
    'Permission denied') error='the server has refused this node, the user or the password' ;;
    'No such device') error="this node's kernel lacks the file system $5" ;;
    'No such file or directory') error='the server has no such path' ;;
    'Invalid argument') error='the kernel has refused one of its options' ;;
  esac
  refuse "the share $4 cannot be mounted: $error"
}

# fill_share MOUNTPOINT IMAGE FOLDER: a server may not let root read or own its files.
fill_share() {
  ls "$1" >/dev/null 2>&1 || return 0
  (fill "$@") || true
  rm -rf "${1:?}/$FILLING" || true
} 2>/dev/null

existing_path() {
  # Triggers an automount.
  ls -d "$1/." >/dev/null 2>&1 || true
  [ -e "$1" ] || refuse "$1 does not exist; the container starts once it does"
  host_path "$1"
}

# host_source PATH MARK: creates a missing folder, unless the file MARK says that the path was a socket or a file.
host_source() {
  if [ -e "$2" ]; then existing_path "$1"; else host_path "$1"; fi
  if [ -d "$1" ]; then
    [ ! -e "$2" ] || rm -f "$2"
  elif [ ! -e "$2" ]; then
    # A full disk must not fail the start.
    { mkdir -p "${2%/*}" && touch "$2"; } 2>/dev/null || true
  fi
}

# stand_in PATH LINK: links to the node's file or socket, or writes a substitute if there is none.
stand_in() {
  rm -f "$2"
  if [ -f "$1" ] || [ -S "$1" ]; then
    ln -s "$1" "$2"
  elif [ "$1" = /etc/timezone ]; then
    realpath /etc/localtime | sed 's|.*/zoneinfo/||; s|^/.*|Etc/UTC|' >"$2"
  else
    : >"$2"
  fi
}

# seed_if_empty BUNDLE VOLUME
seed_if_empty() {
  if is_empty "$2"; then copy_whole "$PWD/$1" "$2"; fi
}

# copy_bundle BUNDLE COPY: the file COPY.bundle names the bundle from which the copy was made.
copy_bundle() {
  mkdir -p "${2%/*}"
  rm -rf "$2" "$2.bundle"
  cp -a "$1" "$2"
  echo "$1" >"$2.bundle"
}

# Like copy_bundle, but keeps the container's changes until the bundle changes. An older copy names no bundle, so
# its copy stays if the container's settings are the same.
keep_copy() {
  if [ -e "$2" ] && [ ! -e "$2.bundle" ] && has_same_label; then echo "$1" >"$2.bundle"; fi
  if [ ! -e "$2" ] || ! grep -qsxF "$1" "$2.bundle"; then copy_bundle "$@"; fi
}
