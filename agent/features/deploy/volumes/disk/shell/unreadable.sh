# shellcheck shell=sh
# Prints the files that cannot be read, each followed by a zero byte. It reads the remaining arguments, or else all files.
copy=$1
shift
cd "$copy/check" || exit
trap 'cd ..; drop check' EXIT
for file; do
  if [ -f "$file" ] && [ ! -L "$file" ]; then
    cat "$file" >/dev/null 2>&1 || printf '%s\0' "$file"
  fi
done
[ $# -eq 0 ] || exit 0
# shellcheck disable=SC2016 # for the inner shell
ionice -c 3 find . -type f -exec sh -c '
  cat "$@" >/dev/null 2>&1 && exit
  for file; do
    cat "$file" >/dev/null 2>&1 || printf "%s\0" "$file"
  done' sh {} +
