# shellcheck shell=sh
# Prints the files of the snapshot `check` that cannot be read. It reads the remaining arguments, or else all files.
copy=$1
shift
cd "$copy/check" || exit
trap 'cd ..; drop check' EXIT
for file; do
  print_if_unreadable "$file"
done
[ $# -gt 0 ] || print_all_unreadable
