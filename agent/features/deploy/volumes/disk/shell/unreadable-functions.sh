# shellcheck shell=sh
# Precedes the scripts that look for damaged files. Both functions print paths in the working directory that begin with
# `./`, each followed by a zero byte.

print_if_unreadable() {
  if [ -f "$1" ] && [ "$(realpath "$1")" = "$(pwd -P)/${1#./}" ]; then
    cat "$1" >/dev/null 2>&1 || printf '%s\0' "$1"
  fi
}

print_all_unreadable() {
  # shellcheck disable=SC2016 # for the inner shell
  ionice -c 3 find . -ignore_readdir_race -type f -exec sh -c '
    cat "$@" >/dev/null 2>&1 && exit
    for file; do
      cat "$file" >/dev/null 2>&1 || [ ! -e "$file" ] || printf "%s\0" "$file"
    done' sh {} +
}
