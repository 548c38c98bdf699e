# shellcheck shell=sh
# Runs as root, and follows no link below the backup's folder. Prints nothing for a path that does not exist.
action=$1 folder=$2 path=$3
shift 3
[ -e "$folder/$path" ] || exit 0
cd -P "$folder" || exit
if [ "$(realpath "./$path")" != "$(realpath --no-symlinks "./$path")" ]; then
  echo "$folder/$path is behind a link" >&2
  exit 1
fi
case $action in
  list) exec find "./$path" -mindepth 1 -maxdepth "$1" -printf '%s %f\0' ;;
  read) [ -f "./$path" ] && exec dd "if=./$path" iflag=nofollow,skip_bytes,count_bytes bs=256K status=none "$@" ;;
esac
