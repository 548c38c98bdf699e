# shellcheck shell=sh
# Usage: scan PATH EXCLUDED SINCE SECONDS_MAX PRECEDES_COPY OWN_PREFIX CHANGED_MAX SEPARATE..., digest FILE,
# compare PATH FILE [OFFSET LENGTH SHA256]..., snapshot NAME PATH..., or remove FOLDER
export LC_ALL=C
SUBVOLUME_INODE=256
PREFIX=.robonet-snapshot-

# Prints a fingerprint, the bytes, `cut` or `whole`, the size and times of each SEPARATE file, which the fingerprint
# leaves out, and the first files that have changed since SINCE.
# A folder counts only by its name, because an excluded file changes its times too.
scan() {
  path=$1 excluded=$2 since=$3 seconds_max=$4 precedes_copy=$5 own_prefix=$6
  shift 6
  [ -e "$path" ] || { echo 'it is not there' >&2 && exit 1; }
  # shellcheck disable=SC2016 # Perl's variables
  {
    timeout "$seconds_max" find "$path" -regextype posix-extended -regex "$excluded" ! -samefile "$path" -prune \
      -o -type f,l -printf '%s %C@ %T@ %P\0' -o -printf '0 0 0 %P\0' 2>/dev/null || [ $? != 124 ] || printf '\0cut\0'
  } | perl -e '
    my ($since, $changed_max, @separate) = @ARGV;
    my ($bytes, $end, @changed) = (0, "whole");
    my %state = map { $_ => "0" } @separate;
    open my $hash, "|-", "sha256sum" or die "sha256sum: $!\n";
    $/ = "\0";
    while (<STDIN>) {
      $end = "cut" if $_ eq "cut\0";
      my ($size, $ctime, $mtime, $name) = /^(\d+) (\S+) (\S+) (.*)\0/s;
      my $is_separate = defined $name && exists $state{$name};
      print $hash $is_separate ? "$name\0" : $_;
      defined $name or next;
      $state{$name} = "$size $ctime $mtime" if $is_separate;
      $bytes += $size;
      next if $since eq "" || $ctime < $since || $ctime > time + 2 || @changed >= $changed_max;
      push @changed, $name =~ s/[\0-\x1f]/?/gr;
    }
    $. or die "it cannot be listed\n";
    close $hash or die "sha256sum failed\n";
    print map "$_\n", $bytes, $end, @state{@separate}, @changed;
  ' -- "$since" "$@"
  [ "$precedes_copy" = true ] || return 0
  remove_leftovers "$path" "$own_prefix"
  # A write to a mapped page changes the file's times only if the page is clean, so the sync must follow the scan.
  sync -f "$path" 2>/dev/null || true
}

digest() {
  [ ! -f "$1" ] || sha256sum <"$1"
}

# Prints `same` if the file has all the chunks. FILE is relative to PATH, and empty if PATH is the file.
compare() {
  file=$(realpath -- "$1")${2:+/$2}
  shift 2
  [ -f "$file" ] && command exec 3<"$file" || return 0
  # A link or `..` could lead to a file outside the path, and the answer would reveal its content.
  [ "$(readlink /proc/self/fd/3)" = "$file" ] || return 0
  while [ $# -gt 0 ]; do
    found=$(dd if=/proc/self/fd/3 bs=1M iflag=skip_bytes,count_bytes skip="$1" count="$2" status=none | sha256sum)
    [ "$found" = "$3  -" ] || return 0
    shift 3
  done
  echo same
}

# Sets `top` to the top of the btrfs subvolume that has the path, or fails.
find_subvolume() {
  [ "$(stat -f -c %T "$1")" = btrfs ] || return 1
  top=$1
  until [ "$(stat -c %i "$top")" = $SUBVOLUME_INODE ]; do
    # Above a bind mount, the names lead elsewhere.
    if [ "$top" = / ] || mountpoint -q "$top"; then return 1; fi
    top=$(dirname "$top")
  done
  top=${top%/}
}

# A mount or another subvolume below the path would be an empty folder in the snapshot.
is_in_one_subvolume() {
  ! findmnt -lno TARGET | grep -qF -- "$1/" || return 1
  ! find "$1" -xdev -name "$PREFIX*" -prune -o -type d -printf '%D\n' | grep -qvx "$(stat -c %d "$1")"
}

# Prints the snapshot's folder, and the place of each path in it. It keeps each last name, by which restic finds a parent.
snapshot() {
  name=$1
  shift
  find_subvolume "$1" || return 0
  shared=$top
  for path; do
    find_subvolume "$path" && [ "$top" = "$shared" ] && is_in_one_subvolume "$path" || return 0
  done
  folder=$top/$name
  copy=$folder/$(basename "${top:-root}")
  mkdir -m 700 "$folder"
  btrfs subvolume snapshot -r "$top/" "$copy" >/dev/null || { rmdir "$folder" && return 0; }
  printf '%s\0' "$folder"
  for path; do printf '%s\0' "$copy${path#"$top"}"; done
}

# Removes the snapshots that an earlier agent has left in the path's subvolume.
remove_leftovers() {
  own_prefix=$2
  find_subvolume "$1" || return 0
  for leftover in "$top/$PREFIX"*; do
    case ${leftover##*/} in "$own_prefix"*) ;; *) [ ! -d "$leftover" ] || remove "$leftover" || true ;; esac
  done
}

# An app may have put a link in the folder's place.
remove() {
  [ ! -L "$1" ] && cd "$1" && [ "$(pwd -P)" = "$1" ] && [ "$(stat -c %u:%a .)" = 0:700 ] || return 1
  find . -mindepth 1 -maxdepth 1 -type d -inum $SUBVOLUME_INODE -exec btrfs subvolume delete {} + >/dev/null
  cd / && rmdir "$1"
}

"$@"
