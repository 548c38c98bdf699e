# shellcheck shell=sh
# Usage: ACTION RECORDS [KEY [ARGUMENT]...]  (docs/internals/volumes.md#live-folders)
# RECORDS/KEY/ has one file for each field of a folder's record. The owner of a project can put a link in the place of
# any part of its path, so each action first enters the folder's parent, and checks where that is.
action=$1 records=$2
shift 2

PROOF=.robonet-claim
UNIT=robonet-folders.service
# The suffixes of the journals that a database has beside its file.
JOURNALS='-wal -journal .wal'
NOBODY=65534
# `app up` sends no edit of a larger file.
EDITED_BYTES_MAX=12582912

fail() {
  echo "$1" >&2
  exit 1
}

field() { cat "$record/$1" 2>/dev/null || true; }

# put FIELD VALUE
put() {
  [ "$(field "$1")" != "$2" ] || return 0
  printf '%s\n' "$2" >"$record/$1.new"
  sync "$record/$1.new"
  mv -T "$record/$1.new" "$record/$1"
  sync "$record"
}

# Prints the ID, device, root and path of each mount. A mount keeps the first three when a folder above it is renamed.
mounts() { cut -d ' ' -f 1,3-5 /proc/self/mountinfo; }

boot_id() { cat /proc/sys/kernel/random/boot_id; }

escaped_path() { printf %s "$path" | sed 's/\\/\\134/g; s/ /\\040/g'; }

note_mount() {
  found=$(mounts | escaped=$(escaped_path) awk '$4 == ENVIRON["escaped"] { last = $1 " " $2 " " $3 } END { print last }')
  # A full disk must not fail the mount.
  echo "$(boot_id) $found" >"$record/mount" || true
}

# Selects a record, and follows its folder if the project was renamed or moved.
select_record() {
  key=$1 record=$records/$1
  moved=$(mounts | noted=$(field mount) awk -v boot="$(boot_id)" 'boot " " $1 " " $2 " " $3 == ENVIRON["noted"] { print $4 }')
  [ -z "$moved" ] || put path "$(printf %s "$moved" | sed 's/\\040/ /g; s/\\134/\\/g')"
  use_path "$(field path)"
  state=$(field state)
}

use_path() { path=$1 parent=${1%/*} name=./${1##*/}; }

enter_parent() { cd -P "${parent:-/}" 2>/dev/null && [ "$PWD" = "${parent:-/}" ]; }

require_parent() { enter_parent || fail "the folder that contained $path is gone"; }

is_mounted() { [ ! -L "$name" ] && findmnt --mountpoint "$path" >/dev/null; }

is_blocked() { [ "$(findmnt -no FSTYPE --mountpoint "$path")" = proc ]; }

is_file() { [ -n "$(field file)" ]; }

# Whether the path is the mount point that `set_aside` has made.
is_taken() { [ "$state" != claimed ] && ! is_file && { is_mounted || [ "$(stat -c '%u %a %F' "$name" 2>/dev/null)" = '0 0 directory' ]; }; }

enter_mount_point() {
  if ! cd -P "$name" || [ "$PWD" != "$path" ]; then fail "$path has changed meanwhile"; fi
}

# Mounts the /proc folder of a process that has ended. Opening that fails even for root, so no program takes the path
# for an empty folder.
block() {
  (
    enter_mount_point
    sh -c 'mount --no-canonicalize --bind "/proc/$$" .'
  )
  note_mount
}

make_read_only() { mount --no-canonicalize -o remount,bind,ro,nosuid,nodev "$name" 2>/dev/null; }

# unmount MAY_INTERRUPT: a read-only mount proves that no program still writes through it.
unmount() {
  tries=0
  until [ "$1" = true ] || is_blocked || make_read_only; do
    tries=$((tries + 1))
    [ "$tries" -lt 10 ] || fail "a program on this node has a file in $path open for writing; end it, and try again"
    sleep 1
  done
  umount --no-canonicalize --lazy "$name"
  rm -f "$record/mount"
}

remove_mount_point() {
  if is_mounted; then unmount true; fi
  chattr -i "$name" 2>/dev/null || true
}

# Whether the folder may be taken over for this user.
require_owner() {
  if [ -L "$name" ] || [ ! -d "$name" ] || is_mounted; then fail "$path is not a plain folder"; fi
  [ "$1" = 0 ] || [ "$(stat -c %u . "$name" | uniq)" = "$1" ] || fail "$path belongs to another user"
}

# Whether a single file may be replaced for this user. An app often changes the owner of the file itself.
require_file_owner() {
  [ "$1" = 0 ] || [ "$(stat -c %u .)" = "$1" ] || fail "the folder of $path belongs to another user"
  if [ -L "$name" ] || { [ -e "$name" ] && [ ! -f "$name" ]; }; then fail "$path is not a plain file"; fi
}

# start_of FILE BYTES: follows no link, and never waits for a writer.
start_of() { dd if="$1" iflag=nofollow,nonblock,count_bytes bs=1M count="$2" status=none; }

# checksum_of FILE: prints nothing for a file that is too large to be edited.
checksum_of() { [ "$(stat -c %s "$1")" -gt "$EDITED_BYTES_MAX" ] || start_of "$1" "$EDITED_BYTES_MAX" | sha256sum; }

# Prints a name beside the path that is free, also with the suffix of a journal.
free_name() {
  aside=$name.before-robonet number=1
  # shellcheck disable=SC2086 # a list
  while has_any "$aside" '' -shm $JOURNALS; do
    number=$((number + 1))
    aside=$name.before-robonet-$number
  done
  printf '%s\n' "$aside"
}

# has_any PATH SUFFIX...
has_any() (
  stem=$1
  shift
  for suffix; do
    if [ -e "$stem$suffix" ] || [ -L "$stem$suffix" ]; then exit 0; fi
  done
  exit 1
)

# claim PATH PROOF SINCE [FILE]: the owner of the file with the proof is the user who asks.
claim() {
  use_path "$1"
  require_parent
  if [ -L "$PROOF" ] || [ ! -f "$PROOF" ]; then fail "nothing proves who owns $path"; fi
  exec 3<"$PROOF"
  if [ "$(readlink /proc/self/fd/3)" != "$PWD/$PROOF" ] || [ "$(head -c 200 <&3)" != "$2" ]; then
    fail "nothing proves who owns $path"
  fi
  user=$(stat -Lc %u /proc/self/fd/3)
  if [ -n "${4:-}" ]; then require_file_owner "$user"; else require_owner "$user"; fi
  rm -rf "$record"
  mkdir -m 700 "$record"
  put path "$path"
  put user "$user"
  put group "$(stat -Lc %g /proc/self/fd/3)"
  put since "$3"
  put file "${4:-}"
  if is_file; then put checksum "$(checksum_of "$name")"; fi
  put state claimed
}

# Renames the folder, and makes a mount point in its place.
set_aside() {
  require_parent
  if ! is_taken; then
    if [ -e "$name" ] || [ -L "$name" ]; then
      require_owner "$(field user)"
      aside=$(free_name)
      put original "${aside#./}"
      put state adopting
      mv -T "$name" "$aside"
    fi
    put state adopting
    mkdir -m 000 "$name"
    # Not every file system has this flag, which keeps even root from writing there.
    chattr +i "$name" 2>/dev/null || true
    sync .
  fi
  is_mounted || block
}

# add_new_files VOLUME: copies what has arrived in the original since the volume was filled, unless a file has changed
# that the volume has with other contents. Then the two may be different states of a database. Prints that file.
# It runs confined to the volume, and reads with the user's rights.
# shellcheck disable=SC2016 # scripts for find
add_new_files() {
  require_parent
  original=$(field original)
  [ -n "$original" ] && [ -d "./$original" ] && [ ! -L "./$original" ] || return 0
  cd -P "./$original" || exit
  # A deployment has already merged the files that the manifest names.
  export volume="$1" manifest="${1%/*}/.${1##*/}.delivered"
  is_new='! grep -qsF -- "[\"${0#./}\"," "$manifest"'
  differs=$is_new' && [ -f "$volume/$0" ] && ! cmp -s "$0" "$volume/$0"'
  lacks=$is_new' && [ ! -e "$volume/$0" ] && [ ! -L "$volume/$0" ]'
  since=@$(field since)
  conflict=$(find . -type f -newerct "$since" -exec sh -c "$differs" {} \; -print -quit)
  if [ -n "$conflict" ]; then
    echo "${conflict#./}"
    return 0
  fi
  find . -mindepth 1 -newerct "$since" -exec sh -c "$lacks" {} \; -print0 -prune |
    setpriv --reuid "$(field user)" --regid "$(field group)" --clear-groups \
      tar --null --ignore-failed-read --numeric-owner --sparse -T - -cf - |
    tar --numeric-owner --skip-old-files -xpf - -C "$volume"
  sync -f "$volume"
}

# adopted CONFLICT
adopted() {
  require_parent
  if rmdir "./$(field original)" 2>/dev/null; then put original ''; fi
  put conflict "$1"
  put state live
}

# show VOLUME
show() {
  require_parent
  is_taken || fail "$path has been replaced by another folder"
  if [ ! -d "$1" ] || [ -L "$1" ]; then fail "the volume of $path is missing"; fi
  put volume "$1"
  if is_mounted && [ "$(stat -c %d:%i "$name")" = "$(stat -c %d:%i "$1")" ]; then
    mount --no-canonicalize -o remount,bind,rw,nosuid,nodev "$name"
    return 0
  fi
  if is_mounted; then unmount true; fi
  (
    enter_mount_point
    mount --no-canonicalize --bind "$1" .
  )
  mount --no-canonicalize -o remount,bind,rw,nosuid,nodev "$name"
  note_mount
}

# note_copy VOLUME
note_copy() {
  [ -z "$1" ] || put volume "$1"
  put state copied
}

# close MAY_INTERRUPT
close() {
  enter_parent && is_taken || return 0
  if is_blocked; then return 0; fi
  if is_mounted; then unmount "$1"; fi
  block
}

protect() {
  enter_parent && is_taken || return 0
  if ! is_mounted || is_blocked || ! make_read_only; then close true; fi
}

# Prints a process of each other mount namespace that has the mount, as a sandboxed Syncthing does, and then this one.
# The namespaces of roboNet's own units are left out.
viewers() {
  # shellcheck disable=SC2013 # paths without spaces
  for file in $(grep -lsF " $(escaped_path) " /proc/[0-9]*/mountinfo); do
    process=${file%/mountinfo}
    grep -qs robonet "$process/cgroup" || echo "$(readlink "$process/ns/mnt") ${process#/proc/}"
  done | awk -v own="$(readlink /proc/self/ns/mnt)" 'NF == 2 && $1 != own && !seen[$1]++ { print $2 }'
  echo $$
}

# expire PROCESS [first]: umount2 with MNT_EXPIRE marks a mount that nobody uses, and any use removes the mark. A second
# call succeeds, and unmounts, only if the mark is still there. With `first`, an earlier mark is removed.
expire() {
  if [ "$(uname -m)" = x86_64 ]; then umount2=166; else umount2=39; fi
  # shellcheck disable=SC2016
  nsenter --mount --target "$1" perl -e 'my ($call, $path, $is_first) = @ARGV; stat $path if $is_first;
    exit(syscall($call + 0, $path, 4 | 8) < 0)' "$umount2" "$path" "${2:-}"
}

watch() {
  touch "$record/watched"
  for process in $(viewers); do expire "$process" first || true; done
}

# end_watch: closes the folder. Prints a line if it may have been used since `watch`, and a file has changed.
end_watch() {
  is_used=false
  # Nothing may look at the folder before this.
  if grep -F " $(escaped_path) " /proc/self/mountinfo | grep -qv ' - proc '; then
    for process in $(viewers); do expire "$process" || is_used=true; done
  else
    is_used=true
  fi
  close true
  [ "$is_used" = true ] || return 0
  find "$(field volume)" -cnewer "$record/watched" -print -quit 2>/dev/null || echo unknown
}

# require_space VOLUME
require_space() {
  enter_parent || return 0
  needed=$(du -sk "$1" | cut -f 1)
  free=$(df -k --output=avail . | tail -n 1)
  [ "$needed" -lt "$free" ] || fail "the disk of $path needs $(((needed - free) / 1024 + 1)) MiB more for the app's files"
}

# stage VOLUME: enters a new folder beside the path, which only root can enter, and copies the volume to `files` there.
stage() {
  staging=.${name#./}.robonet-returning
  rm -rf --one-file-system "./$staging"
  mkdir -m 700 "./$staging"
  cd -P "./$staging" || exit
  if [ "$PWD" != "$parent/$staging" ] || [ "$(stat -c '%u %a' .)" != '0 700' ]; then fail "$path has changed meanwhile"; fi
  if ! cp -aT --reflink=auto "$1" files; then
    rm -rf files
    fail "the app's files could not be copied to $path"
  fi
  # The volume was mounted nosuid and nodev. A change of owner that changes nothing ends a program's privileges.
  find files \( -type b -o -type c \) -delete
  find files -type f -perm /111 -exec perl -e 'chown(-1, -1, @ARGV) == @ARGV or die' {} +
  sync -f .
}

# give_back VOLUME EPOCH
give_back() { if is_file; then give_back_file "$@"; else give_back_folder "$@"; fi; }

# The mount point stays until the whole copy is on the disk.
give_back_folder() {
  if ! enter_parent || ! is_taken; then
    # An interrupted run may have lacked only its last step.
    if [ "$state" = returning ] && [ -d "$path" ]; then put state returned; else forget; fi
    return 0
  fi
  close true
  stage "$1"
  put epoch "$2"
  put state returning
  (enter_parent && remove_mount_point)
  mv -T files "../$name"
  cd .. || exit
  rmdir "./$staging"
  sync .
  put state returned
}

# Moves the staged file to `new`, and its journals beside it. platform/workloads/shell/stored-files.sh describes their
# copies, which apply only if their stamp matches the file. Those of a stop take precedence over those of a snapshot.
select_staged_file() {
  file=$(field file)
  if [ -L "files/$file" ] || [ ! -f "files/$file" ]; then fail "the volume of $path lacks the file $file"; fi
  mv -T "files/$file" new
  stamp="$(stat -c %s new) $(start_of new 64M | md5sum | cut -c 1-32)"
  for store in files/.robonet-beside/*/"$file".companions files/.robonet-beside/*/"$file".journals; do
    [ "$(realpath -qm "$store")" = "$PWD/$store" ] || continue
    [ "$(readlink "$store/stamp")" = "$stamp" ] || continue
    for suffix in $JOURNALS; do
      journal=$store/stored.$file$suffix
      if [ -L "$journal" ] || [ ! -f "$journal" ] || [ ! -s "$journal" ]; then continue; fi
      mv -T "$journal" "new$suffix"
      put journal "$suffix"
    done
    break
  done
}

# Runs SQLite on `recovery/database`, and prints `applied` or `unreadable`. The program first becomes the user nobody,
# who cannot enter the folders above. So its folder is mounted elsewhere, in namespaces that end with the program.
# shellcheck disable=SC2016 # a script for sh
run_sqlite() {
  ROBONET_PROGRAM=sqlite-recovery xargs -d '\n' -a "$records/program" \
    setpriv --no-new-privs unshare --mount --net --pid --fork --kill-child \
    sh -euc 'mount --no-canonicalize --bind recovery /dev/shm; cd /dev/shm; exec "$@"' sh </dev/null
}

# apply_journals VOLUME: makes a staged SQLite database complete, because Docker mounts the file without its journal.
# SQLite gets hard links, so root uses no name that SQLite could replace.
apply_journals() {
  has_any new -wal -journal || return 0
  owner=$(stat -c %u:%g new) mode=$(stat -c %a new)
  mkdir recovery
  for suffix in '' -wal -journal; do
    if [ -e "new$suffix" ]; then ln "new$suffix" "recovery/database$suffix"; fi
  done
  chmod -R u+rw recovery
  chown -R "$NOBODY:$NOBODY" recovery
  case $(run_sqlite) in
    applied)
      chown "$owner" new
      chmod "$mode" new
      rm -f new-wal new-journal
      sync new
      put journal ''
      ;;
    unreadable)
      # SQLite may have changed the staged files.
      require_parent
      stage "$1"
      select_staged_file
      ;;
    *)
      find . -xdev -mindepth 1 -delete
      fail "the journal of $path could not be applied"
      ;;
  esac
}

# Whether the owner's file has all that the staged one has: it is the same, or the app has not changed its copy.
is_current() {
  [ -f "../$name" ] || return 1
  for suffix in $JOURNALS; do
    if has_any "new$suffix" '' || has_any "../$name$suffix" ''; then
      [ -f "../$name$suffix" ] && cmp -s "new$suffix" "../$name$suffix" && cmp -s new "../$name" || return 1
    fi
  done
  cmp -s new "../$name" || { [ -n "$(field checksum)" ] && [ "$(checksum_of new)" = "$(field checksum)" ]; }
}

# The earlier file is renamed together with its journals, which would damage the new one. The new file comes last, so
# that it is never there without its own.
give_back_file() {
  if ! enter_parent; then
    forget
    return 0
  fi
  require_file_owner "$(field user)"
  aside=$(free_name)
  stage "$1"
  select_staged_file
  apply_journals "$1"
  if ! is_current; then
    if [ -e "../$name" ]; then put original "${aside#./}"; fi
    for suffix in '' -shm $JOURNALS; do
      if has_any "../$name$suffix" ''; then mv -T "../$name$suffix" "../$aside$suffix"; fi
    done
    for suffix in $JOURNALS ''; do
      if [ -e "new$suffix" ]; then mv -T "new$suffix" "../$name$suffix"; fi
    done
  fi
  find . -xdev -mindepth 1 -delete
  cd .. || exit
  rmdir "./$staging"
  sync .
  put epoch "$2"
  put state returned
}

# Ends the record, and removes its mount point.
forget() {
  if [ "$state" != returned ] && enter_parent && is_taken; then
    remove_mount_point
    rmdir "$name"
  fi
  rm -rf "$record"
}

# set_unwanted true|false
set_unwanted() { put unwanted "$1"; }

list() {
  for each in "$records"/*/state; do
    [ -e "$each" ] || continue
    each=${each%/state}
    select_record "${each##*/}"
    printf '%s\0' "$key" "$state" "$path" "$(field original)" "$(field conflict)" "$(field epoch)" "$(field unwanted)" \
      "$(field file)" "$(field journal)"
  done
}

# Runs an action for each record. A failure skips no other record.
for_each() {
  status=0
  for each in "$records"/*/state; do
    [ -e "$each" ] || continue
    each=${each%/state}
    sh -eu "$records/live-folders.sh" "$1" "$records" "${each##*/}" true || status=1
  done
  return "$status"
}

# install_unit SCRIPT PROGRAM...: PROGRAM is the command that starts roboNet.
install_unit() {
  mkdir -p "$records"
  chmod 700 "$records"
  record=$records
  put live-folders.sh "$1"
  shift
  put program "$(printf '%s\n' "$@")"
  [ ! -e "/etc/systemd/system/sysinit.target.wants/$UNIT" ] || return 0
  cat >"/etc/systemd/system/$UNIT" <<END
[Unit]
Description=roboNet: block the live folders until their volumes are ready
DefaultDependencies=no
After=local-fs.target
Before=sysinit.target

[Service]
Type=oneshot
ExecStart=/bin/sh -eu $records/live-folders.sh close_all $records

[Install]
WantedBy=sysinit.target
END
  systemctl enable --quiet "$UNIT"
  sync -f /etc/systemd/system
}

close_all() { for_each close; }

# Returns a folder without the agent: from the volume that it showed last, or else from this node's newest snapshot.
return_alone() {
  volume=$(field volume)
  if [ "$state" = claimed ] || [ "$state" = returned ]; then return 0; fi
  if [ ! -d "$volume" ] && [ -n "$volume" ]; then
    volume=$(printf '%s\n' "${volume%/*/*}"/snapshots/*/"${volume##*/}" | sort -V | tail -n 1)
    [ ! -d "$volume" ] || echo "$path gets the files of this node's last copy. Another node may have newer ones."
  fi
  if [ -d "$volume" ]; then
    require_space "$volume"
    give_back "$volume" 0
  else
    echo "$path lacks the app's files, because they are not on this node. Get them with \`robonet volume export\`."
    forget
  fi
}

uninstall() {
  systemctl stop 'robonet-container-*' || true
  for_each return_alone
  rm -rf "$records" "/etc/systemd/system/$UNIT" "/etc/systemd/system/sysinit.target.wants/$UNIT"
}

case $action in
  list | install_unit | close_all | uninstall) ;;
  *)
    select_record "$1"
    shift
    ;;
esac
"$action" "$@"
